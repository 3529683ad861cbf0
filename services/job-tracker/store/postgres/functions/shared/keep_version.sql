-- Keeps the former definition of a schedule that was replaced by another one, and forgets all of a schedule that is over.
-- One that is deleted has stored its last definition before: see retire.sql.
CREATE OR REPLACE FUNCTION lts.keep_version() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF tg_op = 'DELETE' THEN
    IF NOT EXISTS (SELECT FROM lts.schedule_version WHERE group_id = old.group_id AND task_id = old.task_id AND version = old.version) THEN
      DELETE FROM lts.schedule_version WHERE group_id = old.group_id AND task_id = old.task_id;
      RETURN NULL;
    END IF;
  -- Services that submit their schedules at each start change nothing but the instance_id.
  ELSIF replace(encode(old.job, 'hex'), encode(old.id::text::bytea, 'hex'), '') = replace(encode(new.job, 'hex'), encode(new.id::text::bytea, 'hex'), '') THEN
    RETURN NULL;
  ELSE
    INSERT INTO lts.schedule_version (group_id, task_id, version, id, created_at, job)
      VALUES (old.group_id, old.task_id, old.version, old.id, old.created_at, old.job) ON CONFLICT DO NOTHING;
  END IF;
  DELETE FROM lts.schedule_version WHERE group_id = old.group_id AND task_id = old.task_id AND version <= (
    SELECT version FROM lts.schedule_version WHERE group_id = old.group_id AND task_id = old.task_id ORDER BY version DESC OFFSET 30 LIMIT 1);
  RETURN NULL;
END $$;
