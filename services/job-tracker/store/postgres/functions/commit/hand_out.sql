-- Step 3: starts ready instances, and gives attempts to other workers. p_rows: their rows in p_hands.
CREATE OR REPLACE FUNCTION lts.hand_out(p_rows int[], p_hands bigint[], p_workers int[]) RETURNS SETOF lts.outcome LANGUAGE plpgsql AS $$
DECLARE
  v_ords bigint[];
  v_wanting bigint[];
  v_ids uuid[];
BEGIN
  WITH found AS (
    SELECT (k - 1) * 8 AS o, l.ctid AS at, l.state FROM unnest(p_rows) k,
      LATERAL (SELECT ctid, part, state, attempts FROM lts.live WHERE seq = p_hands[(k - 1) * 8 + 3] OFFSET 0) l
    WHERE l.part = p_hands[(k - 1) * 8 + 2]
      AND CASE WHEN p_hands[(k - 1) * 8 + 8] & 2 = 0 THEN l.state = 2 AND l.attempts = p_hands[(k - 1) * 8 + 4] - 1
               ELSE l.state >= 3 AND l.attempts = p_hands[(k - 1) * 8 + 4] END
  ), moved AS (
    UPDATE lts.live l SET attempts = p_hands[o + 4], worker_id = p_workers[p_hands[o + 6]], assigned_at = p_hands[o + 7],
      state = CASE WHEN f.state = 2 THEN 3 ELSE f.state END, fence = CASE WHEN f.state = 2 THEN p_hands[o + 5] ELSE l.fence END
    FROM found f WHERE l.ctid = f.at
    RETURNING p_hands[o + 1] AS ord, p_hands[o + 8] & 1 AS wants, l.id
  )
  SELECT array_agg(ord), array_agg(ord) FILTER (WHERE wants = 1), array_agg(id) FILTER (WHERE wants = 1) INTO v_ords, v_wanting, v_ids FROM moved;
  IF v_ords IS NULL THEN
    RETURN;
  END IF;
  RETURN NEXT lts.outcome(2, 0, v_ords);
  IF v_ids IS NOT NULL THEN
    RETURN QUERY SELECT (lts.outcome(5, v_wanting[k], NULL, job => i.job)).* FROM generate_subscripts(v_ids, 1) k,
      LATERAL (SELECT job FROM lts.instance WHERE id = v_ids[k] OFFSET 0) i;
  END IF;
END $$;
