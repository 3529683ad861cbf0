-- Names the columns of an attempt's end. Inlined like own.admit_row.
CREATE FUNCTION own.end_row(p_ends bigint[], p_row int) RETURNS TABLE (
  ord bigint,
  part bigint,
  seq bigint,
  attempt bigint,
  outcome bigint,
  truncated boolean, -- Its number also has the cause; see own.cause_in
  started_at bigint,
  ended_at bigint,
  final_state bigint, -- 0: the run continues, -1: it is handed over
  due_at bigint,
  retry_times bigint,
  lost_times bigint
) LANGUAGE sql IMMUTABLE AS $$
  SELECT
    p_ends[(p_row - 1) * 12 + 1] AS ord,
    p_ends[(p_row - 1) * 12 + 2] AS part,
    p_ends[(p_row - 1) * 12 + 3] AS seq,
    p_ends[(p_row - 1) * 12 + 4] AS attempt,
    p_ends[(p_row - 1) * 12 + 5] AS outcome,
    p_ends[(p_row - 1) * 12 + 6] & 1 = 1 AS truncated,
    p_ends[(p_row - 1) * 12 + 7] AS started_at,
    p_ends[(p_row - 1) * 12 + 8] AS ended_at,
    p_ends[(p_row - 1) * 12 + 9] AS final_state,
    p_ends[(p_row - 1) * 12 + 10] AS due_at,
    p_ends[(p_row - 1) * 12 + 11] AS retry_times,
    p_ends[(p_row - 1) * 12 + 12] AS lost_times
$$;
