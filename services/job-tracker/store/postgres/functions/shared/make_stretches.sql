-- Creates the missing time partitions from one time to another. They end at multiples of a length (whole minutes that divide a day), or
-- where an existing one begins.
CREATE OR REPLACE FUNCTION lts.make_stretches(from_at bigint, until_at bigint, length_ms bigint) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
  v_at bigint := from_at / length_ms * length_ms;
  v_there record;
  v_next bigint;
  v_made int := 0;
BEGIN
  FOR v_there IN
    SELECT s.from_at AS begins, s.to_at AS ends FROM lts.stretches() s WHERE s.to_at > v_at
    UNION ALL SELECT until_at + 1, NULL ORDER BY 1
  LOOP
    WHILE v_at < least(v_there.begins, until_at + 1) LOOP
      v_next := (v_at / length_ms + 1) * length_ms;
      IF v_there.ends IS NOT NULL THEN
        v_next := least(v_next, v_there.begins);
      END IF;
      v_made := v_made + lts.make_stretch(v_at, v_next);
      v_at := v_next;
    END LOOP;
    EXIT WHEN v_there.ends IS NULL;
    v_made := v_made + lts.make_stretch(v_there.begins, v_there.ends);
    v_at := v_there.ends;
  END LOOP;
  RETURN v_made;
END $$;
