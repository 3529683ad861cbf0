-- Drops empty time partitions that begin after a time and are too long, because the retention has become shorter.
CREATE OR REPLACE FUNCTION lts.drop_unbegun(after_at bigint, length_ms bigint) RETURNS void LANGUAGE plpgsql
SET lock_timeout = '200ms' AS $$
DECLARE
  v_name text;
  v_begun boolean;
BEGIN
  FOR v_name IN SELECT s.name FROM lts.stretches() s WHERE s.from_at > after_at AND s.to_at - s.from_at > length_ms LOOP
    BEGIN
      LOCK TABLE ONLY lts.chunk, ONLY lts.message, ONLY lts.log, ONLY lts.attempt, ONLY lts.ended, ONLY lts.instance IN ACCESS EXCLUSIVE MODE;
      EXECUTE format('SELECT EXISTS (SELECT 1 FROM lts.instance_%s)', v_name) INTO v_begun;
      CONTINUE WHEN v_begun;
      EXECUTE format('DROP TABLE lts.chunk_%1$s, lts.message_%1$s, lts.log_%1$s, lts.attempt_%1$s, lts.ended_%1$s, lts.instance_%1$s', v_name);
    EXCEPTION
      WHEN lock_not_available OR undefined_table THEN NULL;
    END;
  END LOOP;
END $$;
