-- Notes keys for a turn. The notes live in a setting of the transaction, since most are served before it ends, and rows
-- would only be left to vacuum. Keys have neither # nor ;.
CREATE FUNCTION own.note_keys(p_notes text[]) RETURNS text LANGUAGE sql AS
$$ SELECT set_config('lts.noted_keys', concat_ws(';', nullif(current_setting('lts.noted_keys', true), ''), nullif(array_to_string(p_notes, ';'), '')), true) $$;
