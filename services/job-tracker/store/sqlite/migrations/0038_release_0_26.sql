-- Gives the runs and attempts of releases before 0.24.0 the cause of their end, which they have only in their message.
-- State 5 is SUCCEEDED, and outcome 1 SUCCESS. Ordinary ends keep NULL, so that few rows are written.
CREATE TEMP TABLE found_cause AS
  SELECT * FROM (SELECT seq, attempt, CASE
    WHEN message GLOB 'timed out after [0-9]*' AND ltrim(substr(message, 17), '0123456789') || ';' GLOB ' ms;*' THEN 2 -- TIMED_OUT
    WHEN message GLOB 'the worker stopped during the wait for the parts; the runner had returned *' THEN 4 -- OUTCOME_KEPT
    WHEN message GLOB 'a lost or interrupted attempt may have called the hook *' THEN 5 -- HOOK_CUT_OFF
    WHEN message GLOB 'the runner has completed, but the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again*' THEN 10 -- COMPLETED_WITHOUT_DELETED_PARTS
    WHEN message GLOB 'the runner has completed, but *' THEN 9 -- COMPLETED_WITHOUT_PARTS
    WHEN message GLOB 'its end is unknown: the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again*' THEN 8 -- EARLIER_STEP_DELETED
    WHEN message GLOB 'its end is unknown: *' THEN 11 -- STEP_JOB_DELETED
    WHEN message GLOB 'skipped, because no step depends on this wait any more' THEN 13 -- WAIT_NOT_NEEDED
    WHEN message GLOB 'not run, because the worker is away or may not run the job' THEN 14 -- WORKER_AWAY
    WHEN message GLOB '*the runner has completed without seeing the cancel*' THEN 3 -- COMPLETED_DESPITE_CANCEL
    WHEN message GLOB '*the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again; half-done parts: *' THEN 7 -- EARLIER_PARTS_DELETED
    WHEN message GLOB '*the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again*' THEN 6 -- EARLIER_RUN_DELETED
    WHEN message GLOB '*its work runs or has run by itself, as*' THEN 12 -- STEP_RETRIED_ALONE
  END AS cause FROM (
    SELECT seq, NULL AS attempt, message FROM ended WHERE state <> 5 AND coalesce(end_cause, 0) = 0
    UNION ALL SELECT seq, attempt, message FROM attempt WHERE outcome <> 1 AND coalesce(end_cause, 0) = 0
  )) WHERE cause IS NOT NULL;
UPDATE ended SET end_cause = f.cause FROM found_cause f WHERE f.attempt IS NULL AND ended.seq = f.seq;
UPDATE attempt SET end_cause = f.cause FROM found_cause f WHERE attempt.seq = f.seq AND attempt.attempt = f.attempt;
DROP TABLE found_cause;

-- Blocked runs that wait ahead of task.next_seq, which is the last in the line of its task.
CREATE TABLE task_line (
  group_id INTEGER NOT NULL,
  task_id TEXT NOT NULL,
  seq INTEGER NOT NULL,
  PRIMARY KEY (group_id, task_id, seq)
) STRICT, WITHOUT ROWID;

-- Failure handlers were stored with `undoes: false` if they stated nothing.
UPDATE catalog SET body = replace(body, ',"undoes":false', '') WHERE kind = 'handler';

-- What a ready job needs of a worker besides a runner for job_type; see demand.ts. NULL: nothing.
ALTER TABLE ready ADD COLUMN demand TEXT;
UPDATE ready SET job_type = (SELECT type FROM instance WHERE seq = ready.seq) WHERE job_type = '';

-- A placement that restricts the workers was the last element of its policy, and held the marks of the run. They move to
-- the member `marks`. Of ended runs, only the mark of chunks is read.
CREATE TEMP TABLE placed AS
  WITH old AS (
    SELECT seq, policy ->> '$[#-1]' AS rule FROM instance
    WHERE seq IN (SELECT seq FROM task UNION ALL SELECT next_seq FROM task UNION ALL SELECT seq FROM chunk) AND policy LIKE '%"]'
  )
  SELECT seq, rule, nullif(json_patch('{}', json_object(
    'onlyWaits', rule -> 'onlyWaits', 'isLastWait', rule -> 'isLastWait', 'unreadBy', rule -> 'unreadBy',
    'hasChunks', json((SELECT 'true' FROM json_each(rule, '$.tags') WHERE value = 'lts.can:journal-chunks'))
  )), '{}') AS marks FROM old;
UPDATE placed SET rule = nullif(json_patch(rule, json_object(
  'onlyWaits', NULL, 'isLastWait', NULL, 'unreadBy', NULL, 'notNodes', json(nullif(rule -> 'notNodes', '[]')),
  'tags', json((SELECT nullif(json_group_array(value), '[]') FROM json_each(rule, '$.tags')
    WHERE value NOT IN ('lts.can:kept-endings', 'lts.can:journal-chunks')))
)), '{}') WHERE marks IS NOT NULL;
CREATE UNIQUE INDEX temp.placed_seq ON placed (seq);
UPDATE instance SET policy = json_insert(
  iif(p.rule IS NULL, json_remove(policy, '$[#-1]'), json_set(policy, '$[#-1]', p.rule)), '$[#]', json_object('marks', json(p.marks)))
  FROM placed p WHERE instance.seq = p.seq AND p.marks IS NOT NULL;
UPDATE ready SET demand = coalesce(p.rule, '') || coalesce(char(31) || p.marks, '') FROM placed p WHERE ready.seq = p.seq;
DROP TABLE placed;

-- A result above 64 KiB. `message` then has its beginning.
ALTER TABLE ended ADD COLUMN result TEXT;

-- The limits that operators have set for job types, as JSON.
ALTER TABLE node_group ADD COLUMN type_limits TEXT;

-- Whether the task was sent ahead, without a free slot.
ALTER TABLE executing ADD COLUMN is_ahead INTEGER NOT NULL DEFAULT 0;

-- The log of a short run, as JSON.
ALTER TABLE ended ADD COLUMN lines TEXT;

-- A row with values of a run's feed has the number of its last value in the attempt. It is no log line.
ALTER TABLE log ADD COLUMN emitted INTEGER;
CREATE INDEX log_feed ON log (seq, attempt, emitted) WHERE emitted IS NOT NULL;

-- Whether a cancel has said that the run gets no handler.
ALTER TABLE instance ADD COLUMN skips_handlers INTEGER;

-- The tasks of the runs that a call has changed, each between two line breaks, and the number of these runs.
ALTER TABLE audit ADD COLUMN task_ids TEXT NOT NULL DEFAULT '';
ALTER TABLE audit ADD COLUMN run_count INTEGER NOT NULL DEFAULT 0;

-- A deleted schedule keeps its versions. The last one has the time of the delete.
ALTER TABLE schedule_version ADD COLUMN deleted_at INTEGER;
CREATE INDEX schedule_version_deleted ON schedule_version (group_id, task_id, version) WHERE deleted_at IS NOT NULL;
CREATE INDEX schedule_version_deleted_at ON schedule_version (deleted_at) WHERE deleted_at IS NOT NULL;
DROP TRIGGER schedule_deleted;
CREATE TRIGGER schedule_deleted AFTER DELETE ON schedule BEGIN
  DELETE FROM schedule_version WHERE group_id = old.group_id AND task_id = old.task_id AND version <= iif(
    EXISTS (SELECT 1 FROM schedule_version WHERE group_id = old.group_id AND task_id = old.task_id AND version = old.version),
    (SELECT version FROM schedule_version WHERE group_id = old.group_id AND task_id = old.task_id ORDER BY version DESC LIMIT 1 OFFSET 30),
    old.version);
END;
