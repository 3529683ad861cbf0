-- Decides which keyed admits of a round may use the slot that they bring, by the rule of key-store.ts. The due admits of a key
-- start all or none, so that none overtakes another, whichever of them find their task in use.
--
-- Returns for each admit whether it is refused, or NULL if none is.
CREATE FUNCTION own.judge_starts(p_admits own.admit[], p_group_ids int[]) RETURNS boolean[] LANGUAGE plpgsql AS $$
DECLARE
  v_positions bigint[];
  v_position bigint;
  v_refused boolean[];
BEGIN
  WITH wanted AS MATERIALIZED (
    SELECT a.part, p_group_ids[a.group_index] AS group_id, a.limit_key COLLATE "C" AS name, count(*) AS admits, count(a.fence) AS slots,
      min(a.created_at) AS first_at, max(a.created_at) AS last_at, array_agg(a.ordinality) AS positions
    FROM unnest(p_admits) WITH ORDINALITY a WHERE a.limit_key IS NOT NULL AND a.due_at <= a.created_at
    GROUP BY 1, 2, 3 HAVING count(a.fence) > 0
  ), judged AS MATERIALIZED (
    SELECT w.positions,
      w.slots = w.admits AND k.rate IS NULL AND NOT k.paused AND coalesce(k.rests_until <= w.first_at, true)
        AND coalesce(r.first_phase = 4, true)
        AND CASE WHEN m.max_running IS NULL THEN true ELSE w.admits + r.runs
          + CASE WHEN EXISTS (SELECT FROM lts.key_hold) THEN (SELECT count(*) FROM lts.key_hold h WHERE h.group_id = w.group_id AND h.name = w.name) ELSE 0 END
          <= m.max_running END
        AND w.part <> ALL (ARRAY(
          SELECT p.part FROM (SELECT part, max(last_at) AS now FROM wanted GROUP BY part) p,
            LATERAL (SELECT FROM lts.live l WHERE l.part = p.part AND l.state = ${WAITING} AND l.due_at <= p.now ORDER BY l.due_at, l.seq LIMIT 1) due)) AS may_start
    FROM wanted w, own.key_limits(w.group_id, w.name) k,
      LATERAL (SELECT CASE WHEN k.in_order THEN 1 ELSE k.max_running END AS max_running) m,
      -- Runs that wait come before the running ones. A retry counts only in a key in order, where it keeps its place.
      LATERAL (SELECT min(phase) AS first_phase, count(*) AS runs
        FROM own.key_phases(w.group_id, w.name, CASE WHEN k.in_order THEN 1 ELSE 2 END, 4, coalesce(m.max_running, 1))) r
  )
  SELECT ARRAY(SELECT unnest(positions) FROM judged WHERE NOT may_start) INTO v_positions;
  IF v_positions = '{}' THEN
    RETURN NULL;
  END IF;
  v_refused := array_fill(false, ARRAY[cardinality(p_admits)]);
  FOREACH v_position IN ARRAY v_positions LOOP
    v_refused[v_position] := true;
  END LOOP;
  RETURN v_refused;
END $$;
