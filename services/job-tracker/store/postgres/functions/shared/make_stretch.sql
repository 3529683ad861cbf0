-- A time partition ("stretch" in stored names) has one table in each of the six histories, so that a store that keeps an hour need not
-- keep a day. One of a whole day (UTC) is named by its date, any other one by its beginning: 20261219 and 20261219_0310.
--
-- Creates the missing tables of one time partition, and returns their number. Rows of its period that are already in the default partition
-- stay there. A commit never waits for this longer than the lock_timeout: the next call creates the tables that could not be locked.
CREATE OR REPLACE FUNCTION lts.make_stretch(from_at bigint, to_at bigint) RETURNS int LANGUAGE plpgsql
SET lock_timeout = '200ms' AS $$
DECLARE
  v_day_ms CONSTANT bigint := 86400000;
  v_begin CONSTANT timestamp := to_timestamp(from_at / 1000) AT TIME ZONE 'UTC';
  v_table text;
  v_name text;
  v_made int := 0;
BEGIN
  FOREACH v_table IN ARRAY ARRAY['instance', 'ended', 'attempt', 'log', 'chunk', 'message'] LOOP
    v_name := v_table || '_' || to_char(v_begin, CASE WHEN from_at % v_day_ms = 0 AND to_at = from_at + v_day_ms THEN 'YYYYMMDD' ELSE 'YYYYMMDD_HH24MI' END);
    CONTINUE WHEN to_regclass('lts.' || v_name) IS NOT NULL;
    BEGIN
      EXECUTE format('CREATE TABLE lts.%I (LIKE lts.%I INCLUDING DEFAULTS INCLUDING STORAGE)', v_name, v_table);
      IF v_table = 'instance' THEN
        EXECUTE format('ALTER TABLE lts.%I SET (toast_tuple_target = 8160)', v_name);
      END IF;
      -- A short time partition is dropped before a vacuum would be worth it.
      IF to_at - from_at < v_day_ms THEN
        EXECUTE format('ALTER TABLE lts.%I SET (autovacuum_enabled = false)', v_name);
      END IF;
      EXECUTE format('ALTER TABLE lts.%I ATTACH PARTITION lts.%I FOR VALUES FROM (%L) TO (%L)', v_table, v_name, lts.least_id(from_at), lts.least_id(to_at));
      v_made := v_made + 1;
    EXCEPTION
      -- The last of these means that another time partition overlaps with this one.
      WHEN check_violation OR lock_not_available OR duplicate_table OR unique_violation OR invalid_object_definition THEN NULL;
    END;
  END LOOP;
  RETURN v_made;
END $$;
