-- Earlier definitions of live schedules, the newest 30 of each.
CREATE TABLE lts.schedule_version (
  group_id int NOT NULL,
  task_id text NOT NULL,
  -- The last version of the schedule that had it.
  version bigint NOT NULL,
  -- The submission or update that brought it, and when.
  id uuid NOT NULL,
  created_at bigint NOT NULL,
  job bytea NOT NULL,
  PRIMARY KEY (group_id, task_id, version)
);

-- The triggers need a function that is there: functions/keep_version.sql then replaces this one.
CREATE FUNCTION lts.keep_version() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
CREATE TRIGGER schedule_replaced AFTER UPDATE ON lts.schedule FOR EACH ROW WHEN (old.id <> new.id) EXECUTE FUNCTION lts.keep_version();
CREATE TRIGGER schedule_deleted AFTER DELETE ON lts.schedule FOR EACH ROW EXECUTE FUNCTION lts.keep_version();
