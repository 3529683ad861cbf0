-- Returns the note of a key for own.note_keys, or NULL without a key.
CREATE FUNCTION own.key_note(p_part int, p_group int, p_key text) RETURNS text LANGUAGE sql IMMUTABLE AS
$$ SELECT p_part::text || '#' || p_group::text || '#' || p_key $$;
