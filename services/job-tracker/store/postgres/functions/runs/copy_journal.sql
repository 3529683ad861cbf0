-- Gives a new run the chunks and messages of an earlier one.
CREATE FUNCTION own.copy_journal(p_id uuid, p_earlier uuid) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  v_has_chunks boolean;
BEGIN
  INSERT INTO lts.chunk SELECT p_id, number, records, results FROM lts.chunk WHERE id = p_earlier ON CONFLICT DO NOTHING;
  v_has_chunks := FOUND;
  INSERT INTO lts.message SELECT p_id, name, message_id, number, at, value FROM lts.message WHERE id = p_earlier ON CONFLICT DO NOTHING;
  IF FOUND OR v_has_chunks THEN
    UPDATE lts.live SET signals = coalesce(signals, '{}') WHERE seq = (SELECT seq FROM lts.instance WHERE id = p_id);
  END IF;
END $$;
