-- Earlier definitions of live schedules, the newest 30 of each.
CREATE TABLE schedule_version (
  group_id INTEGER NOT NULL,
  task_id TEXT NOT NULL,
  -- The last version of the schedule that had it.
  version INTEGER NOT NULL,
  -- The submission or update that brought it, and when.
  id BLOB NOT NULL,
  created_at INTEGER NOT NULL,
  job BLOB NOT NULL,
  PRIMARY KEY (group_id, task_id, version)
) STRICT;

-- The job as text, without its instance_id: services that submit their schedules at each start change nothing else.
CREATE VIEW definition AS SELECT seq, id, created_at, job,
  replace(hex(job), hex(lower(substr(hex(id), 1, 8) || '-' || substr(hex(id), 9, 4) || '-' || substr(hex(id), 13, 4) || '-' || substr(hex(id), 17, 4) || '-' || substr(hex(id), 21))), '') AS text
  FROM instance;

CREATE TRIGGER schedule_replaced AFTER UPDATE OF seq ON schedule WHEN old.seq <> new.seq BEGIN
  INSERT OR REPLACE INTO schedule_version (group_id, task_id, version, id, created_at, job)
    SELECT old.group_id, old.task_id, old.version, o.id, o.created_at, o.job FROM definition o, definition n WHERE o.seq = old.seq AND n.seq = new.seq AND o.text <> n.text;
  DELETE FROM schedule_version WHERE group_id = old.group_id AND task_id = old.task_id AND version <= (
    SELECT version FROM schedule_version WHERE group_id = old.group_id AND task_id = old.task_id ORDER BY version DESC LIMIT 1 OFFSET 30);
END;

CREATE TRIGGER schedule_deleted AFTER DELETE ON schedule BEGIN
  DELETE FROM schedule_version WHERE group_id = old.group_id AND task_id = old.task_id;
END;
