-- Gives the slots of a promote to released runs, as startsOfTurn of common/turn-starts.ts does.
CREATE FUNCTION own.start_released(p_ord int, p_part int, p_now bigint, p_seqs bigint[], p_slots jsonb, p_worker_ids int[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_hands own.hand[];
  v_started json;
BEGIN
  WITH slots AS (
    SELECT (s ->> 'kind') COLLATE "C" AS kind, (s ->> 'fence')::bigint AS fence, (s ->> 'workerIndex')::int AS worker_index, at
    FROM jsonb_array_elements(p_slots) WITH ORDINALITY u (s, at)
  ), runs AS (
    SELECT concat_ws(E'\n', g.name, i.type, coalesce(i.policy, '')) COLLATE "C" AS kind, u.seq, u.at
    FROM unnest(p_seqs) WITH ORDINALITY u (seq, at),
      LATERAL (SELECT id, group_id, attempts, checkpoint, signals FROM lts.live WHERE seq = u.seq OFFSET 0) l,
      LATERAL (SELECT type, policy, octet_length(job) AS bytes FROM lts.instance WHERE id = l.id OFFSET 0) i,
      LATERAL (SELECT name FROM lts.node_group WHERE group_id = l.group_id OFFSET 0) g
    WHERE l.attempts = 0 AND coalesce(l.checkpoint, '') = '' AND l.signals IS NULL AND i.bytes <= 4096
  ), pairs AS (
    -- Grouping pairs them in linear time, since commits may not use hash or merge joins.
    SELECT max(seq) AS seq, max(fence) AS fence, max(worker_index) AS worker_index, max(run_at) AS run_at FROM (
      SELECT kind, row_number() OVER (PARTITION BY kind ORDER BY at) AS place, seq, at AS run_at, NULL::bigint AS fence, NULL::int AS worker_index FROM runs
      UNION ALL SELECT kind, row_number() OVER (PARTITION BY kind ORDER BY at), NULL, NULL, fence, worker_index FROM slots) each_one
    GROUP BY kind, place HAVING count(*) = 2
  )
  SELECT array_agg(ROW(p_ord, p_part, seq, 1, fence, worker_index, p_now, false, false, NULL, NULL)::own.hand),
    json_agg(json_build_object('seq', seq, 'fence', fence) ORDER BY run_at)
  INTO v_hands, v_started FROM pairs;
  IF v_hands IS NOT NULL THEN
    PERFORM own.hand_out(v_hands, p_worker_ids);
    RETURN NEXT own.outcome('set', p_ord, json_build_object('started', v_started));
  END IF;
END $$;
