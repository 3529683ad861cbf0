-- Records runs that end after their block was indexed: see migrations/0009_blocks.sql.
CREATE OR REPLACE FUNCTION lts.note_late() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO lts.ended_late (seq, ended_at, state, worker_id)
    SELECT seq, ended_at, state, worker_id FROM added WHERE seq < (SELECT late_before FROM lts.arrivals) AND state <> ${IGNORED}
    -- Rows that move out of their time partition are inserted a second time.
    ON CONFLICT (seq) DO NOTHING;
  RETURN NULL;
END $$;
