-- Applies a transition that is applied alone. p_group is NULL if its group has never been used.
CREATE FUNCTION own.apply_other(t own.other, p_group int, p_worker_ids int[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_args CONSTANT jsonb := t.args;
  v_id CONSTANT uuid := v_args ->> 'id';
  v_task CONSTANT text := v_args ->> 'taskId';
  v_at CONSTANT bigint := v_args ->> 'at';
BEGIN
  CASE t.kind
    WHEN 'promote' THEN
      RETURN QUERY SELECT * FROM own.promote(t.ord, t.part, p_now => (v_args ->> 'now')::bigint, p_limit => (v_args ->> 'limit')::int,
        p_release_at => coalesce(v_args ->> 'releaseAt', v_args ->> 'now')::bigint, p_room => (v_args ->> 'room')::int,
        p_slots => v_args -> 'slots', p_worker_ids => p_worker_ids);
    WHEN 'save' THEN
      IF v_args ? 'journal' THEN
        RETURN QUERY SELECT * FROM own.save_journal(t.ord, t.part, p_group, v_id,
          p_fence => (v_args ->> 'fence')::bigint, p_sequence => (v_args ->> 'sequence')::bigint, p_value => t.value, p_change => v_args -> 'journal');
      ELSE
        RETURN QUERY SELECT * FROM own.save(t.ord, t.part, p_group, v_id,
          p_fence => (v_args ->> 'fence')::bigint, p_sequence => (v_args ->> 'sequence')::bigint, p_value => t.value);
      END IF;
    WHEN 'cancel' THEN
      IF v_args ? 'skipsHandlers' THEN
        PERFORM own.skip_handlers(t.part, p_group, v_id, CASE WHEN v_id IS NULL THEN v_task END);
      END IF;
      IF v_id IS NULL AND (v_args #>> '{bound,max}')::int > 0 THEN
        RETURN QUERY SELECT * FROM own.cancel_task(t.ord, t.part, p_group, v_task, v_at, own.owed_number(t.ord),
          p_most => (v_args #>> '{bound,max}')::int, p_halted => (v_args #>> '{bound,halted}')::boolean);
      ELSE
        RETURN QUERY SELECT * FROM own.cancel(t.ord, t.part, p_group, v_id, v_task, v_at, own.owed_number(t.ord),
          p_state => (v_args ->> 'state')::int, p_message => t.value, p_cause => (v_args ->> 'endCause')::int);
      END IF;
    WHEN 'late' THEN
      RETURN QUERY SELECT * FROM own.late(t.ord, t.part, p_group, v_id,
        p_attempt => (v_args ->> 'attempt')::int, p_outcome => (v_args ->> 'outcome')::smallint, p_message => t.value);
    WHEN 'limit' THEN
      UPDATE lts.node_group SET backlog = l.backlog, max_running = l."maxRunning", starts_per_second = l."startsPerSecond", burst_ms = l."burstMs",
        paused_until = l."pausedUntil", erase_after_ms = l."eraseAfterMs", keep_ms = l."keepMs", keep_failed_ms = l."keepFailedMs", type_limits = l.types::text
      FROM jsonb_to_record(v_args -> 'limits') l (backlog bigint, "maxRunning" bigint, "startsPerSecond" double precision, "burstMs" int,
        "pausedUntil" bigint, "eraseAfterMs" bigint, "keepMs" bigint, "keepFailedMs" bigint, types jsonb)
      WHERE group_id = p_group;
    WHEN 'alter' THEN
      RETURN QUERY SELECT * FROM own.alter_schedule(t.ord, t.part, p_group, v_task,
        p_change => v_args ->> 'change', p_next => (v_args ->> 'nextAt')::bigint, p_version => (v_args ->> 'version')::bigint,
        p_at => v_at, p_most => (v_args #>> '{bound,max}')::int, p_halted => (v_args #>> '{bound,halted}')::boolean);
    WHEN 'release' THEN
      RETURN QUERY SELECT * FROM own.release_held(t.ord, t.part, p_seq => (v_args ->> 'seq')::bigint);
    WHEN 'endRuns' THEN
      RETURN QUERY SELECT * FROM own.end_left(t.ord, t.part, p_group, v_task, p_by => (v_args ->> 'by')::int, p_at => v_at, p_most => (v_args ->> 'max')::int);
    WHEN 'limitKey' THEN
      PERFORM own.set_key_limits(t.part, p_group, p_key => v_args ->> 'key', p_limits => v_args -> 'limits');
      UPDATE lts.limit_key SET rests_until = NULL WHERE (v_args ->> 'endsRest')::boolean AND group_id = p_group AND name = v_args ->> 'key';
    WHEN 'rest' THEN
      INSERT INTO lts.limit_key AS k (group_id, name, part, rests_until) VALUES (p_group, v_args ->> 'key', t.part, (v_args ->> 'until')::bigint)
      ON CONFLICT (group_id, name) DO UPDATE SET rests_until = greatest(k.rests_until, excluded.rests_until);
      PERFORM own.note_family(t.part, p_group, v_args ->> 'key');
    WHEN 'freeKey' THEN
      PERFORM own.free_key(t.part, p_group, p_key => v_args ->> 'key', p_id => v_id, p_if_outlives_parts => v_args ? 'ifOutlivesParts');
    WHEN 'hurry' THEN
      RETURN QUERY SELECT * FROM own.hurry(t.ord, t.part, p_group, v_id, v_at, p_checkpoint => v_args -> 'checkpoint', p_only_wakes => v_args ? 'onlyWakes');
    WHEN 'message' THEN
      RETURN QUERY SELECT * FROM own.send_message(t.ord, t.part, p_group, v_id,
        p_name => v_args ->> 'name', p_message_id => v_args ->> 'messageId', p_value => t.value, p_at => v_at,
        p_earlier => ARRAY(SELECT jsonb_array_elements_text(v_args -> 'earlierIds')::uuid));
    WHEN 'passMessages' THEN
      RETURN QUERY SELECT * FROM own.pass_messages(t.ord, t.part, p_group, v_id,
        p_fence => (v_args ->> 'fence')::bigint, p_next => (v_args ->> 'nextId')::uuid, p_policy => v_args ->> 'policy',
        p_demand => v_args ->> 'demand', p_start_within => (v_args ->> 'startWithinMs')::bigint);
    WHEN 'signal' THEN
      RETURN QUERY SELECT * FROM own.signal(t.ord, t.part, p_group, v_id,
        p_name => v_args ->> 'name', p_value => t.value, p_ends_wait => (v_args ->> 'endsWait')::boolean, p_at => v_at);
    WHEN 'see' THEN
      PERFORM own.see(p_group, v_id, p_names => ARRAY(SELECT jsonb_array_elements_text(v_args -> 'names')));
    WHEN 'addState' THEN
      -- Follows the admit or fire of its run. If that was a repeated one, the run has a state already or has begun.
      UPDATE lts.live SET checkpoint = t.value, signals = (v_args ->> 'signals')::jsonb
      WHERE seq = (SELECT seq FROM lts.instance WHERE id = v_id) AND group_id + 0 = p_group AND attempts = 0 AND checkpoint IS NULL AND signals IS NULL;
      IF FOUND AND v_args ? 'earlier' THEN
        PERFORM own.copy_journal(v_id, (v_args ->> 'earlier')::uuid);
      END IF;
    WHEN 'addRequests' THEN
      PERFORM own.add_requests(v_args -> 'requests');
  END CASE;
END $$;
