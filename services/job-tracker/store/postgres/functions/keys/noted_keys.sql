-- Returns the noted keys, each once. Inlined.
CREATE FUNCTION own.noted_keys() RETURNS TABLE (part int, group_id int, name text) LANGUAGE sql STABLE AS $$
  SELECT split_part(note, '#', 1)::int, split_part(note, '#', 2)::int, split_part(note, '#', 3)
  FROM (SELECT DISTINCT note COLLATE "C" AS note FROM unnest(string_to_array(current_setting('lts.noted_keys', true), ';')) note) n
$$;
