-- Applies the transitions of a commit. One commit is one call of own.commit, one statement and one transaction. So a client
-- that is paused holds no lock, and no state of the session is needed, which allows a pooler in between.
--
--   own.commit ── locks the ownership rows in order, compares the epochs (LT001), checks for forgotten ids (22LT1)
--     ├─ own.apply_round   independent admits, hand-outs and ends, a few statements for each kind
--     │    └─ own.admit_beside, own.hand_out, own.finish   those that depend on each other, one by one in order
--     └─ own.apply_alone   all other transitions
--
-- Order. The result must be the same as if the transitions ran one after the other. The client cuts the batch into rounds,
-- so that within a round no two hand-outs or ends name the same arrival. The order does not matter for an admit whose task
-- is free. It does for admits whose task is in use, for starts of a blocked instance, and for the ends and hand-outs of the
-- same tasks: these few run last, one by one in their order. So does an admit whose task or id belongs to a live schedule,
-- which is checked only when the group has schedules.
--
-- Plans. A session makes each plan once, so it must not depend on the statistics of that moment: a plan for an empty table
-- would scan the whole table later. Therefore LATERAL subqueries behind OFFSET 0 fetch rows, which force the planner to use
-- their index, and rows are changed by their ctid. A ctid cannot change in between, because rows of a partition are changed
-- only under the lock of its ownership. The settings of this function forbid scans of whole tables, and parallel workers,
-- which take longer to start than any statement of a commit.
--
-- Arguments. All numbers of a kind of transition are in one array, row after row. own.admit_row, own.hand_row, own.end_row
-- and own.alone_row name their columns. `ord` is the position in the batch, from 1. An `…_index` points into an array of
-- names; 0 means none. own.outcome_kind lists the rows of the result.

-- Applies a batch under these epochs, whose partitions are sorted. p_rounds: the numbers of admits, hand-outs and ends of
-- each round; three zeros stand for the next row of p_alone. p_careful: an admit will probably find its id or task in use.
CREATE FUNCTION own.commit(
  p_parts int[], p_epochs bigint[], p_groups text[], p_group_parts int[], p_clients text[], p_workers text[], p_used_at bigint, p_texts text[], p_rounds int[],
  p_admits bigint[], p_ids uuid[], p_tasks text[], p_jobs bytea, p_hands bigint[], p_ends bigint[], p_messages text[], p_alone bigint[], p_alone_texts text[], p_careful boolean
) RETURNS SETOF own.outcome LANGUAGE plpgsql
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan SET jit = off
SET max_parallel_workers_per_gather = 0 AS $$
DECLARE
  -- Checked before anything is changed.
  v_held CONSTANT boolean := own.check_epochs(p_parts, p_epochs);
  -- Checked after the ownership rows are locked, see own.forget_before.
  v_known CONSTANT boolean := (p_ids = '{}' AND p_alone = '{}') OR own.check_known(own.forgettable_ids(p_ids, p_tasks), p_alone, p_alone_texts);
  -- First number for the owed results of this commit, which has at most 4,095 transitions with two results each.
  v_owed CONSTANT bigint := nextval('lts.commits') * 8192;
  v_group_ids CONSTANT int[] := CASE WHEN p_groups <> '{}' THEN own.group_ids(p_groups, p_group_parts) END;
  v_client_ids CONSTANT int[] := CASE WHEN p_clients <> '{}' THEN own.client_ids(p_clients) END;
  v_worker_ids CONSTANT int[] := CASE WHEN p_workers <> '{}' THEN own.worker_ids(p_workers, p_used_at) END;
  v_at int := 0;
  v_admit int := 0;
  v_hand int := 0;
  v_end int := 0;
  v_alone int := 0;
BEGIN
  WHILE v_at < cardinality(p_rounds) LOOP
    IF p_rounds[v_at + 1] + p_rounds[v_at + 2] + p_rounds[v_at + 3] = 0 THEN
      v_alone := v_alone + 1;
      RETURN QUERY SELECT * FROM own.apply_alone(v_alone, p_alone, p_alone_texts, v_group_ids, v_owed);
    ELSE
      RETURN QUERY SELECT * FROM own.apply_round(
        v_admit, p_rounds[v_at + 1], v_hand, p_rounds[v_at + 2], v_end, p_rounds[v_at + 3], v_group_ids, p_group_parts, v_client_ids, v_worker_ids, p_texts,
        p_admits, p_ids, p_tasks, p_jobs, p_hands, p_ends, p_messages, v_owed, p_careful);
      v_admit := v_admit + p_rounds[v_at + 1];
      v_hand := v_hand + p_rounds[v_at + 2];
      v_end := v_end + p_rounds[v_at + 3];
    END IF;
    v_at := v_at + 3;
  END LOOP;
  IF current_setting('lts.noted_keys', true) <> '' THEN
    -- No promote has served these keys.
    INSERT INTO lts.limit_key (group_id, name, part, wake_at) SELECT group_id, name, part, 0 FROM own.noted_keys()
    ON CONFLICT (group_id, name) DO UPDATE SET wake_at = 0;
  END IF;
  RETURN;
END $$;
