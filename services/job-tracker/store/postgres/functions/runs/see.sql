-- Removes names from the unseen signals of a run, live or ended.
CREATE FUNCTION own.see(p_group int, p_id uuid, p_names text[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  v_seq CONSTANT bigint := (SELECT seq FROM lts.instance WHERE id = p_id AND group_id = p_group);
BEGIN
  UPDATE lts.live SET unseen = unseen - p_names WHERE seq = v_seq;
  IF NOT FOUND AND v_seq IS NOT NULL THEN
    UPDATE lts.ended SET unseen = unseen - p_names WHERE id = p_id;
  END IF;
END $$;
