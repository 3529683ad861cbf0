-- Applies the transitions of a commit. One commit is one call of own.commit, one statement and one transaction. So a client
-- that is paused holds no lock, and no state of the session is needed, which allows a pooler in between.
--
-- Order. The result must be the same as if the transitions ran one after the other. The client cuts the batch into rounds
-- whose transitions do not depend on each other, so that a few statements apply all of one kind. types.sql has the rows.
--
-- Plans. A session makes each plan once, so it must not depend on the statistics of that moment: a plan for an empty table
-- would scan the whole table later. Therefore LATERAL subqueries behind OFFSET 0 fetch rows, which force the planner to use
-- their index, and rows are changed by their ctid. A ctid cannot change in between, because rows of a partition are changed
-- only under the lock of its ownership. The settings of this function forbid scans of whole tables, and parallel workers,
-- which take longer to start than any statement of a commit.

-- Applies a batch under the epochs of these partitions, which are sorted. p_careful: an admit will probably find its id or
-- task in use.
CREATE FUNCTION own.commit(
  p_parts int[], p_epochs bigint[], p_groups text[], p_group_parts int[], p_clients text[], p_workers own.worker_name[], p_used_at bigint,
  p_rounds own.round[], p_careful boolean
) RETURNS SETOF own.outcome LANGUAGE plpgsql
SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET plan_cache_mode = force_generic_plan SET jit = off
SET max_parallel_workers_per_gather = 0 AS $$
DECLARE
  -- Checked before anything is changed.
  v_held CONSTANT boolean := own.check_epochs(p_parts, p_epochs);
  -- Checked after the ownership rows are locked, see own.forget_before.
  v_known CONSTANT boolean := own.check_known(p_rounds);
  -- Reserves the numbers for the owed results of this commit, see own.owed_number.
  v_commit CONSTANT bigint := nextval('lts.commits');
  v_group_ids CONSTANT int[] := CASE WHEN p_groups <> '{}' THEN own.group_ids(p_groups, p_group_parts) END;
  v_client_ids CONSTANT int[] := CASE WHEN p_clients <> '{}' THEN own.client_ids(p_clients) END;
  v_worker_ids CONSTANT int[] := CASE WHEN cardinality(p_workers) > 0 THEN own.worker_ids(p_workers, p_used_at) END;
  v_round own.round;
  v_other own.other;
BEGIN
  FOREACH v_round IN ARRAY p_rounds LOOP
    IF cardinality(v_round.admits) + cardinality(v_round.hands) + cardinality(v_round.ends) > 0 THEN
      RETURN QUERY SELECT * FROM own.apply_runs(v_round.admits, v_round.jobs, v_round.hands, v_round.ends, v_group_ids, v_client_ids, v_worker_ids,
        v_round.has_keyed_starts, p_careful);
    END IF;
    IF cardinality(v_round.fires) > 0 THEN
      RETURN QUERY SELECT * FROM own.fire(v_round.fires, v_worker_ids);
    END IF;
    IF cardinality(v_round.enrolls) > 0 THEN
      RETURN QUERY SELECT * FROM own.enroll(v_round.enrolls, v_group_ids, v_client_ids);
    END IF;
    FOREACH v_other IN ARRAY v_round.others LOOP
      RETURN QUERY SELECT * FROM own.apply_other(v_other, v_group_ids[v_other.group_index], v_worker_ids);
    END LOOP;
  END LOOP;

  IF current_setting('lts.noted_keys', true) <> '' THEN
    -- No promote has served these keys.
    INSERT INTO lts.limit_key (group_id, name, part, wake_at) SELECT group_id, name, part, 0 FROM own.noted_keys()
    ON CONFLICT (group_id, name) DO UPDATE SET wake_at = 0;
  END IF;
END $$;
