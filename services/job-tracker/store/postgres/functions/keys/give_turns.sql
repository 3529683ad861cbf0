-- Gives a turn to the keys of a partition that are noted or due. common/key-turn.ts has the same rules, with the names
-- of their numbers.
CREATE FUNCTION own.give_turns(p_ord int, p_part int, p_now bigint, p_release_at bigint, p_room int, p_slots jsonb, p_worker_ids int[])
RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_released bigint[];
  v_taken_back own.outcome[];
  v_started json;
  -- The keys whose starts start_in_keys must follow, once for each start.
  v_started_keys text[];
BEGIN
  WITH served AS (
    SELECT group_id, name FROM own.noted_keys() n WHERE part = p_part
      -- A key without queued runs and without a row has nothing to move or to plan. A key of steps follows its main key's row.
      AND coalesce((SELECT true FROM own.key_phases(n.group_id, n.name, 1, 3, 1)),
        (SELECT true FROM lts.limit_key k WHERE k.group_id = n.group_id AND k.name = n.name), starts_with(name, '~'))
    UNION (SELECT group_id, name FROM lts.limit_key WHERE part = p_part AND wake_at <= p_now ORDER BY wake_at, group_id, name LIMIT 256)
  ), facts AS MATERIALIZED (
    SELECT s.group_id, s.name, k.at, k.has_own, k.paused, k.in_order, k.rests_until, k.full_at AS old_full_at, k.wake_at AS old_wake_at,
      k.in_order AND EXISTS (SELECT FROM own.key_runs(s.group_id, s.name, 'retrying', 1)) AS is_kept,
      CASE WHEN k.in_order OR k.max_running IS NOT NULL THEN
        CASE WHEN k.in_order THEN 1 ELSE k.max_running END - (SELECT count(*) FROM own.key_runs(s.group_id, s.name, 'running', NULL)) - c.holds END AS free,
      -- The held and ready runs that have a hold, or NULL. They come first, and their holds do not count.
      CASE WHEN c.holds > 0 THEN (SELECT array_agg(h.at) FROM own.key_holds(s.group_id, s.name) h WHERE h.is_due) END AS holders,
      CASE WHEN k.rate IS NOT NULL THEN greatest(1, k.rate * (k.burst_ms / 1000::float8)) END AS burst, 1000 / k.rate AS interval_ms,
      CASE WHEN k.rate IS NOT NULL AND k.full_at > p_now THEN least(k.full_at, p_now + greatest(1, k.rate * (k.burst_ms / 1000::float8)) * (1000 / k.rate) + 1000) END AS full_at
    FROM served s, own.key_limits(s.group_id, s.name) k,
      LATERAL (SELECT CASE WHEN k.in_order OR k.max_running IS NOT NULL THEN
        (SELECT count(*) FROM lts.key_hold h WHERE h.group_id = s.group_id AND h.name = s.name) END AS holds OFFSET 0) c
  ), planned AS MATERIALIZED (
    SELECT f.*, CASE WHEN paused OR is_kept OR rests_until > p_now THEN 0
        ELSE greatest(0, least(greatest(32, (SELECT p_room FROM facts HAVING count(*) = 1)), free + coalesce(cardinality(holders), 0), b.tokens)) END::int AS places,
      CASE WHEN rests_until > p_now THEN rests_until
        WHEN full_at IS NOT NULL THEN greatest(p_now + 10, ceil(full_at - greatest(0, burst - greatest(0, b.tokens) - 1) * interval_ms)::bigint)
        WHEN is_kept THEN own.end_of_time() END AS wake_at
    FROM facts f, LATERAL (SELECT floor(burst - greatest(0, full_at - p_now - 0.01) / interval_ms) AS tokens) b
  ), forgotten AS (
    DELETE FROM lts.limit_key WHERE ctid = ANY (ARRAY(SELECT at FROM planned WHERE at IS NOT NULL AND wake_at IS NULL AND NOT has_own))
  ), timed AS (
    INSERT INTO lts.limit_key (group_id, name, part, full_at, wake_at) SELECT group_id, name, p_part, full_at, wake_at FROM planned
    WHERE (wake_at IS NOT NULL OR has_own) AND (full_at, wake_at) IS DISTINCT FROM (old_full_at, old_wake_at)
    ON CONFLICT (group_id, name) DO UPDATE SET full_at = excluded.full_at, wake_at = excluded.wake_at
  ), looked AS MATERIALIZED (
    SELECT p.group_id, p.name, p.places, p.holders, p.paused OR p.in_order AS holds_urgent, r.ready, h.held, h.ats, h.first_priority, r.last_priority, h.first_seq, r.last_seq
    FROM planned p,
      LATERAL (SELECT count(*) AS ready, max(priority) AS last_priority, max(seq) AS last_seq FROM own.key_runs(p.group_id, p.name, 'ready', NULL)) r,
      LATERAL (SELECT count(*) AS held, array_agg(at) AS ats, min(priority) AS first_priority, min(seq) AS first_seq
        FROM own.key_runs(p.group_id, p.name, 'held', least(p.places, greatest(0, p.places - r.ready) + 1))) h
  ), sorted AS MATERIALIZED (
    -- Mostly no ready run has to give way, and then they need not be ranked.
    SELECT *, holders IS NULL AND ready <= places AND (ready + held <= places OR ready = 0 OR (first_priority, first_seq) > (last_priority, last_seq)) AS is_plain FROM looked
  ), moves AS (
    SELECT unnest(ats[1 : places - ready]) AS at, false AS is_ready FROM sorted WHERE is_plain AND held > 0
    UNION ALL SELECT r.at, r.is_ready FROM sorted s, LATERAL (
      SELECT *, row_number() OVER (ORDER BY at <> ALL (s.holders), priority, seq) <= s.places AS is_first FROM (
        SELECT *, true AS is_ready FROM own.key_runs(s.group_id, s.name, 'ready', NULL)
        UNION ALL SELECT *, false FROM own.key_runs(s.group_id, s.name, 'held', s.held) f WHERE f.at <> ALL (coalesce(s.holders, '{}'))
        -- A run with a hold has begun, which gives its rank.
        UNION ALL SELECT ctid, priority - 4294967296, seq, id, false FROM lts.live WHERE ctid = ANY (s.holders) AND state + 0 = ${WAITING}) c) r
    WHERE NOT s.is_plain AND CASE WHEN r.is_ready THEN NOT r.is_first AND (s.holds_urgent OR r.priority NOT IN (-2147483648, -2147483648 - 4294967296)) ELSE r.is_first END
  ), kinds AS (
    -- A released run may take a slot of its kind, as in startsOfTurn of common/turn-starts.ts.
    SELECT m.at, m.is_ready, l.priority, l.seq,
      CASE WHEN p_slots IS NOT NULL AND NOT m.is_ready AND l.attempts = 0 AND coalesce(l.checkpoint, '') = '' AND l.signals IS NULL THEN
        (SELECT concat_ws(E'\n', (SELECT name FROM lts.node_group WHERE group_id = l.group_id), type, coalesce(policy, ''))
          FROM lts.instance WHERE id = l.id AND octet_length(job) <= 4096) END COLLATE "C" AS kind
    FROM moves m, LATERAL (SELECT * FROM lts.live WHERE ctid = m.at OFFSET 0) l
  ), slotted AS (
    -- Grouping pairs runs and slots in linear time, since commits may not use hash or merge joins.
    SELECT max(at) AS at, bool_or(is_ready) AS is_ready, max(fence) AS fence, max(worker_index) AS worker_index FROM (
      SELECT kind, row_number() OVER (PARTITION BY kind ORDER BY priority, seq) AS place, at, is_ready, NULL::bigint AS fence, NULL::int AS worker_index FROM kinds
      UNION ALL SELECT kind, row_number() OVER (PARTITION BY kind ORDER BY n), NULL, NULL, fence, worker_index FROM (
        SELECT (s ->> 'kind') COLLATE "C" AS kind, (s ->> 'fence')::bigint AS fence, (s ->> 'workerIndex')::int AS worker_index, n
        FROM jsonb_array_elements(p_slots) WITH ORDINALITY u (s, n)) slots) each_one
    GROUP BY kind, place HAVING max(at) IS NOT NULL
  ), moved AS (
    UPDATE lts.live l SET state = CASE WHEN m.is_ready THEN ${WAITING} ELSE ${READY} END, due_at = CASE WHEN m.is_ready THEN own.held_by_key() ELSE p_release_at END
    FROM slotted m WHERE l.ctid = m.at AND m.fence IS NULL RETURNING l.seq, l.priority, l.id, l.group_id, m.is_ready, m.fence, NULL AS started_key
  ), started AS (
    UPDATE lts.live l SET state = ${EXECUTING}, due_at = p_release_at, attempts = 1, worker_id = p_worker_ids[m.worker_index], fence = m.fence, assigned_at = p_now,
      is_ahead = NULL, is_asleep = NULL, is_handed_over = NULL, in_backoff = NULL, has_unseen = NULL, last_save = NULL
    FROM slotted m WHERE l.ctid = m.at AND m.fence IS NOT NULL RETURNING l.seq, l.priority, l.id, l.group_id, m.is_ready, m.fence, l.limit_key
  )
  SELECT array_agg(seq ORDER BY priority, seq) FILTER (WHERE NOT is_ready),
    json_agg(json_build_object('seq', seq, 'fence', fence) ORDER BY priority, seq) FILTER (WHERE fence IS NOT NULL),
    array_agg(own.key_note(p_part, group_id, started_key)) FILTER (WHERE fence IS NOT NULL),
    array_agg(own.outcome('heldByKey', p_ord, json_build_object(
      'nodeGroup', (SELECT name FROM lts.node_group g WHERE g.group_id = changed.group_id), 'id', id, 'seq', seq, 'wasReady', true))) FILTER (WHERE is_ready)
  INTO v_released, v_started, v_started_keys, v_taken_back FROM (TABLE moved UNION ALL TABLE started) changed;
  PERFORM set_config('lts.noted_keys', coalesce(string_agg(note, ';'), ''), true)
  FROM unnest(string_to_array(current_setting('lts.noted_keys', true), ';')) note WHERE NOT starts_with(note, p_part || '#');
  IF v_taken_back IS NOT NULL THEN
    RETURN QUERY SELECT * FROM unnest(v_taken_back);
  END IF;
  IF v_released IS NOT NULL THEN
    RETURN QUERY SELECT * FROM own.ready_rows(array_fill(p_ord, ARRAY[cardinality(v_released)]), v_released);
  END IF;
  IF v_started IS NOT NULL THEN
    PERFORM own.start_in_keys(v_started_keys, array_fill(p_now, ARRAY[cardinality(v_started_keys)]));
    RETURN NEXT own.outcome('set', p_ord, json_build_object('started', v_started));
  END IF;
END $$;
