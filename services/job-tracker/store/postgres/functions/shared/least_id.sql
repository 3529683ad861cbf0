-- The smallest id of a time in milliseconds since 1970.
CREATE OR REPLACE FUNCTION lts.least_id(at bigint) RETURNS uuid LANGUAGE sql IMMUTABLE STRICT AS
$$ SELECT (lpad(to_hex(at), 12, '0') || repeat('0', 20))::uuid $$;
