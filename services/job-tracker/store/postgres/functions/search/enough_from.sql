-- Returns the newest block from which on the index entries up to p_last have p_enough runs of one worker, type, group or state, or NULL if
-- they have fewer from p_first on. p_by says which, see notes_index. The casts keep the planner from using other indexes.
CREATE FUNCTION own.enough_from(
  p_by text, p_states smallint[], p_groups int[], p_type text, p_workers int[], p_first bigint, p_last bigint, p_enough int
) RETURNS bigint LANGUAGE plpgsql STABLE SET plan_cache_mode = force_generic_plan SET enable_sort = off AS $$
BEGIN
  IF p_by = 'worker' THEN
    RETURN (SELECT max(b.block) FROM unnest(p_workers) wanted, LATERAL (
      SELECT block FROM (
        SELECT block, sum(cardinality(runs)) OVER (ORDER BY block DESC ROWS UNBOUNDED PRECEDING) AS runs FROM lts.block_worker
        WHERE block BETWEEN p_first AND p_last AND worker_id = wanted) n
      WHERE runs >= p_enough LIMIT 1) b);
  ELSIF p_by = 'type' THEN
    RETURN (SELECT max(b.block) FROM unnest(ARRAY[p_type, '*']) wanted, LATERAL (
      SELECT block FROM (
        SELECT block, sum(cardinality(runs)) OVER (ORDER BY block DESC ROWS UNBOUNDED PRECEDING) AS runs FROM lts.block_kind
        WHERE block BETWEEN p_first AND p_last AND type = wanted AND state::int = ANY (p_states) AND (p_groups IS NULL OR group_id = ANY (p_groups))) n
      WHERE runs >= p_enough LIMIT 1) b);
  ELSIF p_by = 'group' THEN
    RETURN (SELECT max(b.block) FROM unnest(p_groups) wanted, LATERAL (
      SELECT block FROM (
        SELECT block, sum(cardinality(runs)) OVER (ORDER BY block DESC ROWS UNBOUNDED PRECEDING) AS runs FROM lts.block_kind
        WHERE block BETWEEN p_first AND p_last AND group_id = wanted AND state::int = ANY (p_states)) n
      WHERE runs >= p_enough LIMIT 1) b);
  ELSE
    RETURN (SELECT max(b.block) FROM unnest(p_states) wanted, LATERAL (
      SELECT block FROM (
        SELECT block, sum(cardinality(runs)) OVER (ORDER BY block DESC ROWS UNBOUNDED PRECEDING) AS runs FROM lts.block_kind
        WHERE block BETWEEN p_first AND p_last AND state = wanted AND (p_type = '' OR type IN (p_type, '*')) AND (p_groups IS NULL OR group_id = ANY (p_groups))) n
      WHERE runs >= p_enough LIMIT 1) b);
  END IF;
END $$;
