-- Returns the limit key in the text of a policy, or NULL. Keys have no quotes, and quotes within other texts are escaped.
CREATE FUNCTION own.key_of(p_policy text) RETURNS text LANGUAGE sql IMMUTABLE AS
$$ SELECT nullif(split_part(split_part(p_policy, '{"limitKey":"', 2), '"', 1), '') $$;
