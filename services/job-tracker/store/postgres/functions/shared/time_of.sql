-- The time in an id, in milliseconds since 1970.
CREATE OR REPLACE FUNCTION lts.time_of(id uuid) RETURNS bigint LANGUAGE sql IMMUTABLE STRICT AS
$$ SELECT ('x' || left(replace(id::text, '-', ''), 12))::bit(48)::bigint $$;
