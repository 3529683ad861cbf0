-- Returns ready rows for the ready set of their owner. The last number is the scheduled time. Jobs up to 4 KiB are
-- included. A run that its turn has just started is returned as it was before.
CREATE FUNCTION own.ready_rows(p_ords int[], p_seqs bigint[]) RETURNS SETOF own.outcome LANGUAGE plpgsql AS $$
BEGIN
  RETURN QUERY
  SELECT (own.outcome('ready', p_ords[k], numbers => ARRAY[l.seq, l.priority, l.due_at, l.attempts - (l.state = ${EXECUTING})::int, l.retry_times, l.lost_times, i.due_at],
    id => l.id, node_group => g.name, type => i.type, policy => i.policy, job => CASE WHEN octet_length(i.job) <= 4096 THEN i.job END)).*
  FROM generate_subscripts(p_seqs, 1) k,
    LATERAL (SELECT * FROM lts.live WHERE seq = p_seqs[k] OFFSET 0) l,
    LATERAL (SELECT type, policy, job, due_at FROM lts.instance WHERE id = l.id OFFSET 0) i,
    LATERAL (SELECT name FROM lts.node_group WHERE group_id = l.group_id OFFSET 0) g
  ORDER BY k;
END $$;
