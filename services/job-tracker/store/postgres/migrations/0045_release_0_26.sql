-- Drops the functions and types that releases before 0.25.0 have left. Since then, each release has a set of its own.
DO $$
DECLARE
  signatures text;
BEGIN
  SELECT string_agg(oid::regprocedure::text, ', ') INTO signatures FROM pg_proc
  WHERE pronamespace = 'lts'::regnamespace AND proname = ANY ('{
    add_requests, admit_beside, admit_free, admit_row, advance, alone_row, alter_schedule, append_logs, apply_alone, apply_round,
    cancel, cancel_task, cancel_waiting, cause_in, check_epochs, check_known, chosen_groups, client_ids, commit, copy_journal,
    due_feedback, end_above, end_left, end_of_time, end_owner, end_row, end_run, ends_of, enough_from, enroll, enroll_beside,
    find_runs, finish, fire, forget_before, forget_blocks, forgettable_ids, give_turns, go_on, group_ids, hand_out, hand_row,
    has_more_runs, has_runs, held_by_key, hold_keyed, hurry, instance_rows, instances_of, is_chosen, is_erased, is_settled,
    is_spared, is_suspended, keep_id, keep_schedule, key_limits, key_note, key_of, key_phase, key_runs, last_block_on, late,
    let_go_on, live_among, make_partitions, meets_schedule, new_series, next_due, next_ready, note_arrivals, note_backend,
    note_block, note_chapter, note_keys, noted_keys, noted_runs_of, noted_tasks, notes_index, on_workers, outcome, outcome_kind,
    placement, promote, ready_rows, release, release_held, retire, run_in, running_of, runs_from, runs_of, save, save_journal,
    see, send_message, set_key_limits, signal, start_in_keys, stop_runs, take, take_at, take_feedback, task_hash, undo_ahead,
    wake_parked, with_interval, worker_ids
  }'::name[]);
  IF signatures IS NOT NULL THEN EXECUTE 'DROP FUNCTION ' || signatures; END IF;
END $$;
DROP TYPE lts.outcome, lts.enrolling;

-- Gives the runs and attempts of releases before 0.24.0 the cause of their end, which they have only in their message.
-- State 5 is SUCCEEDED, and outcome 1 SUCCESS. Ordinary ends keep NULL, so that few rows are written.
WITH rule (rank, pattern, cause) AS (VALUES
  (1, '^timed out after [0-9]+ ms(;|$)', 2), -- TIMED_OUT
  (2, '^the worker stopped during the wait for the parts; the runner had returned ', 4), -- OUTCOME_KEPT
  (3, '^a lost or interrupted attempt may have called the hook ', 5), -- HOOK_CUT_OFF
  (4, '^the runner has completed, but the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again', 10), -- COMPLETED_WITHOUT_DELETED_PARTS
  (5, '^the runner has completed, but ', 9), -- COMPLETED_WITHOUT_PARTS
  (6, '^its end is unknown: the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again', 8), -- EARLIER_STEP_DELETED
  (7, '^its end is unknown: ', 11), -- STEP_JOB_DELETED
  (8, '^skipped, because no step depends on this wait any more', 13), -- WAIT_NOT_NEEDED
  (9, '^not run, because the worker is away or may not run the job', 14), -- WORKER_AWAY
  (10, 'the runner has completed without seeing the cancel', 3), -- COMPLETED_DESPITE_CANCEL
  (11, 'the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again; half-done parts: ', 7), -- EARLIER_PARTS_DELETED
  (12, 'the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again', 6), -- EARLIER_RUN_DELETED
  (13, 'its work runs or has run by itself, as', 12) -- STEP_RETRIED_ALONE
), runs AS (
  UPDATE lts.ended SET end_cause = (SELECT cause FROM rule WHERE message ~ pattern ORDER BY rank LIMIT 1)
    WHERE state <> 5 AND coalesce(end_cause, 0) = 0 AND EXISTS (SELECT FROM rule WHERE message ~ pattern)
)
UPDATE lts.attempt SET end_cause = (SELECT cause FROM rule WHERE message ~ pattern ORDER BY rank LIMIT 1)
  WHERE outcome <> 1 AND coalesce(end_cause, 0) = 0 AND EXISTS (SELECT FROM rule WHERE message ~ pattern);

-- Several runs can be blocked behind the current one of a task.
DROP INDEX lts.live_next;
CREATE INDEX live_next ON lts.live (group_id, task_id) WHERE state = 0;

-- Failure handlers were stored with `undoes: false` if they stated nothing.
UPDATE lts.catalog SET body = replace(body, ',"undoes":false', '') WHERE kind = 'handler';

-- The members of a policy that SQL reads get columns. `demand` is what a job needs of a worker besides a runner for its type;
-- see demand.ts. `start_within` is in milliseconds.
ALTER TABLE lts.instance ADD COLUMN is_erased boolean NOT NULL DEFAULT false;
ALTER TABLE lts.live ADD COLUMN demand text, ADD COLUMN start_within bigint;
ALTER TABLE lts.schedule ADD COLUMN limit_key text, ADD COLUMN demand text, ADD COLUMN start_within bigint;

-- A placement that restricts the workers was the last element of its policy. It is cut out as text, because the functions for
-- JSON refuse a whole policy if any name in it has the character NUL.
UPDATE lts.instance SET is_erased = true WHERE strpos(policy, '{"erased":true}') > 0;
UPDATE lts.schedule SET limit_key = nullif(split_part(split_part(policy, '{"limitKey":"', 2), '"', 1), ''),
  demand = (CASE WHEN right(policy, 2) = '"]' THEN '"{' || split_part(left(policy, -1), ',"{', -1) END)::json #>> '{}',
  start_within = nullif(split_part(split_part(policy, '{"startWithinMs":', 2), '}', 1), '')::numeric::bigint
  WHERE policy IS NOT NULL;
UPDATE lts.live l SET job_type = i.type,
  demand = (CASE WHEN right(i.policy, 2) = '"]' THEN '"{' || split_part(left(i.policy, -1), ',"{', -1) END)::json #>> '{}',
  start_within = nullif(split_part(split_part(i.policy, '{"startWithinMs":', 2), '}', 1), '')::numeric::bigint
  FROM lts.instance i WHERE i.id = l.id AND (l.job_type = '' OR right(i.policy, 2) = '"]' OR strpos(i.policy, '{"startWithinMs":') > 0);

-- That placement also held the marks of the run. They move to the member `marks`. Of ended runs, only the mark of chunks is read.
WITH old AS MATERIALIZED (
  SELECT id, left(policy, -1 - length(quoted)) AS head, (quoted::json #>> '{}')::json AS rule
  FROM lts.instance, LATERAL (SELECT CASE WHEN right(policy, 2) = '"]' THEN '"{' || split_part(left(policy, -1), ',"{', -1) END AS quoted) placement
  WHERE id IN (SELECT id FROM lts.live WHERE demand ~ '"(onlyWaits|unreadBy)":|"lts\.can:journal-chunks"' UNION SELECT id FROM lts.chunk)
    AND quoted IS NOT NULL
), new AS MATERIALIZED (
  SELECT id, head,
    '{' || nullif(concat_ws(',', '"onlyWaits":' || (rule ->> 'onlyWaits'), '"isLastWait":' || (rule ->> 'isLastWait'), '"unreadBy":' || (rule ->> 'unreadBy'),
      CASE WHEN 'lts.can:journal-chunks' IN (SELECT json_array_elements_text(rule -> 'tags')) THEN '"hasChunks":true' END), '') || '}' AS marks,
    (SELECT '{' || string_agg(format('"%s":%s', name, kept), ',' ORDER BY place) || '}'
      FROM json_each(rule) WITH ORDINALITY AS member (name, content, place),
        LATERAL (SELECT CASE WHEN name <> 'tags' THEN content ELSE array_to_json(ARRAY(
          SELECT tag FROM json_array_elements_text(content) tag WHERE tag NOT IN ('lts.can:kept-endings', 'lts.can:journal-chunks'))) END::text AS kept) k
      WHERE name NOT IN ('onlyWaits', 'isLastWait', 'unreadBy') AND kept <> '[]') AS rule
  FROM old
), policies AS (
  UPDATE lts.instance i SET policy = n.head || coalesce(to_json(n.rule)::text || ',', '') || '{"marks":' || n.marks || '}]'
  FROM new n WHERE i.id = n.id AND n.marks IS NOT NULL
)
UPDATE lts.live l SET demand = coalesce(n.rule, '') || chr(31) || n.marks FROM new n WHERE l.id = n.id AND n.marks IS NOT NULL;

-- A result above 64 KiB. `message` then has its beginning.
ALTER TABLE lts.ended ADD COLUMN result text;

-- The limits that operators have set for job types, as JSON.
ALTER TABLE lts.node_group ADD COLUMN type_limits text;

-- Whether the task of the current attempt was sent ahead, without a free slot.
ALTER TABLE lts.live ADD COLUMN is_ahead boolean;

-- The log of a short run, as JSON.
ALTER TABLE lts.ended ADD COLUMN lines text;

-- A row with values of a run's feed has the number of its last value in the attempt. It is no log line.
ALTER TABLE lts.log ADD COLUMN emitted int;
CREATE INDEX log_feed ON lts.log (id, attempt, emitted) WHERE emitted IS NOT NULL;

-- Whether a cancel has said that the run gets no handler.
ALTER TABLE lts.instance ADD COLUMN skips_handlers boolean;

-- The tasks of the runs that a call has changed, each between two line breaks, and the number of these runs.
ALTER TABLE lts.audit ADD COLUMN task_ids text NOT NULL DEFAULT '', ADD COLUMN run_count bigint NOT NULL DEFAULT 0;

-- A deleted schedule keeps its versions. The last one has the time of the delete.
ALTER TABLE lts.schedule_version ADD COLUMN deleted_at bigint, ALTER COLUMN task_id TYPE text COLLATE "C";
CREATE INDEX schedule_version_deleted ON lts.schedule_version (group_id, task_id, version) WHERE deleted_at IS NOT NULL;
CREATE INDEX schedule_version_deleted_at ON lts.schedule_version (deleted_at) WHERE deleted_at IS NOT NULL;
