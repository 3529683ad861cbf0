-- Notes a main key, its counters at all depths and its key of steps: familyOf of key-store.ts.
CREATE FUNCTION own.note_family(p_part int, p_group int, p_key text) RETURNS text LANGUAGE sql AS $$
  SELECT own.note_keys(array_agg(own.key_note(p_part, p_group, prefix || p_key)))
  FROM (VALUES (''), ('~') UNION ALL SELECT '^' || depth || '^' FROM generate_series(1, ${MAX_KEY_DEPTH}) depth) p (prefix)
$$;
