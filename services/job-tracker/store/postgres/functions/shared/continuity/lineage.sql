-- Returns a text that changes when a standby is promoted (the timeline) or a dump is restored (the id of a table), and
-- stays at a restart.
CREATE OR REPLACE FUNCTION lts.lineage() RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  RETURN 'lts.meta'::regclass::oid || '/' || left(pg_walfile_name(pg_current_wal_lsn()), 8);
EXCEPTION WHEN feature_not_supported OR insufficient_privilege OR object_not_in_prerequisite_state OR undefined_function OR internal_error THEN
  -- Hosted servers may not show their log.
  RETURN 'lts.meta'::regclass::oid::text;
END $$;
