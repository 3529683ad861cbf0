-- Returns whether a filter selects a group, see group-choice.ts.
CREATE FUNCTION own.is_chosen(p_name text, p_choice text) RETURNS boolean LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
  SELECT p_choice = '' OR p_name = p_choice OR (p_choice ~ '[,*]' AND EXISTS (
    SELECT 1 FROM unnest(string_to_array(p_choice, ',')) c WHERE c = p_name OR (right(c, 1) = '*' AND starts_with(p_name, left(c, -1)))))
$$;
