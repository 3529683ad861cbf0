-- Removes a hold, as FreeKey of key-store.ts says.
CREATE FUNCTION own.free_key(p_part int, p_group int, p_key text, p_id uuid, p_if_outlives_parts boolean) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  IF p_if_outlives_parts THEN
    PERFORM FROM lts.live WHERE seq = (SELECT seq FROM lts.instance WHERE id = p_id);
    IF NOT FOUND OR own.has_runs(p_group, '%' || p_id) THEN
      RETURN;
    END IF;
  END IF;
  DELETE FROM lts.key_hold WHERE group_id = p_group AND name = p_key AND id = p_id;
  IF FOUND THEN
    PERFORM own.note_keys(ARRAY[own.key_note(p_part, p_group, p_key)]);
  END IF;
END $$;
