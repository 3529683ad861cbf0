-- Applies a transition that runs alone. p_texts has two texts for each row. No two enrolls or fires of one row name the
-- same task, schedule or id.
CREATE FUNCTION own.apply_alone(p_row int, p_alone bigint[], p_texts text[], p_group_ids int[], p_owed bigint) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  t record;
  v_text CONSTANT text := p_texts[2 * p_row - 1];
  v_more CONSTANT text := p_texts[2 * p_row];
BEGIN
  SELECT a.*, p_group_ids[a.group_index] AS group_id, currval('lts.commits') * 8192 + 2 * a.ord AS owed INTO t FROM own.alone_row(p_alone, p_row) a;
  CASE t.kind
    WHEN 'cancelId' THEN
      -- p_state and p_message: how a waiting run ends; 0 means CANCELLED.
      RETURN QUERY SELECT * FROM own.cancel(t.ord, t.part, t.group_id,
        p_id => v_text::uuid, p_task => NULL, p_at => t.first_number, p_owed => t.owed, p_state => t.second_number::int, p_message => v_more);
    WHEN 'cancelTask' THEN
      IF t.second_number = 0 THEN
        RETURN QUERY SELECT * FROM own.cancel(t.ord, t.part, t.group_id,
          p_id => NULL, p_task => v_text, p_at => t.first_number, p_owed => t.owed, p_state => ${NO_STATE}, p_message => NULL);
      ELSE
        RETURN QUERY SELECT * FROM own.cancel_task(t.ord, t.part, t.group_id,
          p_task => v_text, p_at => t.first_number, p_owed => t.owed, p_most => t.second_number::int, p_halted => v_more = 'halted');
      END IF;
    WHEN 'promote' THEN
      RETURN QUERY SELECT * FROM own.promote(t.ord, t.part, p_now => t.first_number, p_limit => t.second_number::int,
        p_release_at => coalesce(nullif(v_text, '')::bigint, t.first_number), p_room => nullif(v_more, '')::int);
    WHEN 'late' THEN
      -- Trackers of 0.1.0 name no group.
      IF t.group_index = 0 OR EXISTS (SELECT 1 FROM lts.instance WHERE id = v_text::uuid AND group_id = t.group_id) THEN
        RETURN QUERY SELECT * FROM own.late(t.ord, t.part,
          p_id => v_text::uuid, p_attempt => t.first_number::int, p_outcome => t.second_number::smallint, p_message => v_more);
      END IF;
    WHEN 'limit' THEN
      UPDATE lts.node_group SET backlog = (v_text::json ->> 'backlog')::bigint, max_running = (v_text::json ->> 'maxRunning')::bigint,
        starts_per_second = (v_text::json ->> 'startsPerSecond')::double precision, burst_ms = (v_text::json ->> 'burstMs')::int,
        paused_until = (v_text::json ->> 'pausedUntil')::bigint, erase_after_ms = (v_text::json ->> 'eraseAfterMs')::bigint,
        keep_ms = (v_text::json ->> 'keepMs')::bigint, keep_failed_ms = (v_text::json ->> 'keepFailedMs')::bigint
      WHERE group_id = t.group_id;
    WHEN 'enrolls' THEN
      RETURN QUERY SELECT * FROM own.enroll(p_enrolls => v_text, p_clients => v_more, p_group_ids => p_group_ids);
    WHEN 'fires' THEN
      -- p_most: the largest number of times in one fire.
      RETURN QUERY SELECT * FROM own.fire(p_fires => v_text, p_workers => v_more, p_used_at => t.first_number, p_most => t.second_number::int);
    WHEN 'alter' THEN
      -- p_change: 1 suspend, 2 resume, 3 next, 4 delete.
      RETURN QUERY SELECT * FROM own.alter_schedule(t.ord, t.part, t.group_id,
        p_task => v_text, p_change => t.second_number::int, p_next => (v_more::json ->> 'next')::bigint, p_version => (v_more::json ->> 'version')::bigint,
        p_at => t.first_number, p_most => (v_more::json ->> 'most')::int, p_halted => (v_more::json ->> 'halted')::boolean);
    WHEN 'release' THEN
      RETURN QUERY SELECT * FROM own.release_held(t.ord, t.part, p_seq => t.first_number);
    WHEN 'endRuns' THEN
      -- p_by: 1 suspend, 2 delete, 3 cancel.
      RETURN QUERY SELECT * FROM own.end_left(t.ord, t.part, t.group_id,
        p_task => v_text, p_by => t.second_number::int, p_at => t.first_number, p_most => v_more::int);
    WHEN 'limitKey' THEN
      PERFORM own.set_key_limits(t.part, t.group_id, p_key => v_text, p_limits => v_more::json);
      -- first_number: whether a rest ends.
      UPDATE lts.limit_key SET rests_until = NULL WHERE t.first_number = 1 AND group_id = t.group_id AND name = v_text;
    WHEN 'rest' THEN
      INSERT INTO lts.limit_key AS k (group_id, name, part, rests_until) VALUES (t.group_id, v_text, t.part, t.first_number)
      ON CONFLICT (group_id, name) DO UPDATE SET rests_until = greatest(k.rests_until, excluded.rests_until);
      PERFORM own.note_keys(ARRAY[own.key_note(t.part, t.group_id, v_text), own.key_note(t.part, t.group_id, '~' || v_text)]);
    WHEN 'hurry' THEN
      RETURN QUERY SELECT * FROM own.hurry(t.ord, t.part, t.group_id, p_id => v_text::uuid, p_at => t.first_number);
    WHEN 'save' THEN
      RETURN QUERY SELECT * FROM own.save(t.ord, t.part, t.group_id, p_id => v_text::uuid, p_fence => t.first_number, p_sequence => t.second_number, p_value => v_more);
    WHEN 'saveJournal' THEN
      -- v_text: the id, followed by the checkpoint.
      RETURN QUERY SELECT * FROM own.save_journal(t.ord, t.part, t.group_id,
        p_id => left(v_text, 36)::uuid, p_fence => t.first_number, p_sequence => t.second_number, p_value => substr(v_text, 37), p_change => v_more::jsonb);
    WHEN 'message' THEN
      RETURN QUERY SELECT * FROM own.send_message(t.ord, t.part, t.group_id,
        p_id => (v_text::json ->> 0)::uuid, p_name => v_text::json ->> 1, p_message_id => v_text::json ->> 2, p_value => v_more, p_at => t.first_number);
    WHEN 'signal' THEN
      -- v_text: the id and the name, with a space between them.
      RETURN QUERY SELECT * FROM own.signal(t.ord, t.part, t.group_id,
        p_id => left(v_text, 36)::uuid, p_name => substr(v_text, 38), p_value => v_more, p_ends_wait => t.second_number = 1, p_at => t.first_number);
    WHEN 'addState' THEN
      -- Follows the admit or fire of its run. If that was a repeated one, the run has a state already or has begun.
      UPDATE lts.live SET checkpoint = v_more::json ->> 'checkpoint', signals = (v_more::json ->> 'signals')::jsonb
      WHERE seq = (SELECT seq FROM lts.instance WHERE id = v_text::uuid) AND group_id + 0 = t.group_id AND attempts = 0 AND checkpoint IS NULL AND signals IS NULL;
      IF FOUND AND v_more::json ->> 'earlier' IS NOT NULL THEN
        PERFORM own.copy_journal(v_text::uuid, (v_more::json ->> 'earlier')::uuid);
      END IF;
    WHEN 'addRequests' THEN
      PERFORM own.add_requests(v_text::json);
    WHEN 'see' THEN
      PERFORM own.see(t.group_id, p_id => v_text::uuid, p_names => string_to_array(v_more, ' '));
  END CASE;
END $$;
