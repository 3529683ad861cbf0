-- The due time of held runs, and the next time of schedules that have none.
CREATE FUNCTION own.end_of_time() RETURNS bigint LANGUAGE sql IMMUTABLE AS $$ SELECT 8640000000000000 $$;
