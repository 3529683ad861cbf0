-- Returns the existing time partitions, oldest first.
CREATE OR REPLACE FUNCTION lts.stretches() RETURNS TABLE (name text, from_at bigint, to_at bigint) LANGUAGE sql STABLE AS $$
  SELECT substr(c.relname, length('instance_') + 1), lts.time_of(bound[1]::uuid), lts.time_of(bound[2]::uuid)
  FROM pg_inherits h JOIN pg_class c ON c.oid = h.inhrelid
    CROSS JOIN LATERAL regexp_match(pg_get_expr(c.relpartbound, c.oid), '''([0-9a-f-]{36})''.*''([0-9a-f-]{36})''') bound
  WHERE h.inhparent = 'lts.instance'::regclass AND bound IS NOT NULL ORDER BY 2
$$;
