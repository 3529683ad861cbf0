-- Keeps the former definition of a schedule that was replaced by another one, and forgets all of a schedule that ends.
CREATE OR REPLACE FUNCTION lts.keep_version() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  -- With the collation "C" of lts.schedule, the index of lts.schedule_version would find only the group.
  v_task CONSTANT text COLLATE "default" := old.task_id;
BEGIN
  IF tg_op = 'DELETE' THEN
    DELETE FROM lts.schedule_version WHERE group_id = old.group_id AND task_id = v_task;
    RETURN NULL;
  END IF;
  -- Services that submit their schedules at each start change nothing but the instance_id.
  IF replace(encode(old.job, 'hex'), encode(old.id::text::bytea, 'hex'), '') <> replace(encode(new.job, 'hex'), encode(new.id::text::bytea, 'hex'), '') THEN
    INSERT INTO lts.schedule_version (group_id, task_id, version, id, created_at, job)
      VALUES (old.group_id, old.task_id, old.version, old.id, old.created_at, old.job) ON CONFLICT DO NOTHING;
    DELETE FROM lts.schedule_version WHERE group_id = old.group_id AND task_id = v_task AND version <= (
      SELECT version FROM lts.schedule_version WHERE group_id = old.group_id AND task_id = v_task ORDER BY version DESC OFFSET 30 LIMIT 1);
  END IF;
  RETURN NULL;
END $$;
