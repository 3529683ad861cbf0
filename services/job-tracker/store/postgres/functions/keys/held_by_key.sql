-- Due time of a run that is held by its key.
CREATE FUNCTION own.held_by_key() RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT 8640000000000001';
