-- Indexes the next blocks, at most p_most, and returns their number. Called about every second.
CREATE FUNCTION own.note_arrivals(p_most int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
  v_arrivals lts.arrivals;
  v_last bigint;
  v_block bigint;
  v_noted int := 0;
BEGIN
  SELECT * INTO v_arrivals FROM lts.arrivals FOR NO KEY UPDATE SKIP LOCKED;
  IF v_arrivals IS NULL THEN
    RETURN 0;
  END IF;
  IF v_arrivals.late_before > v_arrivals.next_block * 4096 THEN
    IF v_arrivals.known_from IS NULL THEN
      UPDATE lts.arrivals SET known_from = pg_snapshot_xmax(pg_current_snapshot());
    ELSIF pg_snapshot_xmin(pg_current_snapshot()) >= v_arrivals.known_from THEN
      v_block := v_arrivals.next_block;
      WHILE v_block * 4096 < v_arrivals.late_before AND v_noted < p_most LOOP
        PERFORM own.note_block(v_block, false);
        v_block := v_block + 1;
        v_noted := v_noted + 1;
      END LOOP;
      UPDATE lts.arrivals SET next_block = v_block;
    END IF;
    RETURN v_noted;
  END IF;
  -- The runs before it may all have been deleted.
  v_arrivals.next_block := greatest(v_arrivals.next_block, (SELECT seq FROM lts.instance WHERE seq >= v_arrivals.next_block * 4096 ORDER BY seq LIMIT 1) / 4096);
  SELECT last_value INTO v_last FROM lts.seq;
  v_block := v_arrivals.next_block;
  WHILE v_last >= (v_block + 1) * 4096 - 1 AND v_block < v_arrivals.next_block + p_most AND own.is_settled(v_block) LOOP
    v_block := v_block + 1;
  END LOOP;
  IF v_block > v_arrivals.next_block THEN
    UPDATE lts.arrivals SET next_block = v_arrivals.next_block, known_from = NULL, late_before = v_block * 4096;
  END IF;
  RETURN 0;
END $$;
