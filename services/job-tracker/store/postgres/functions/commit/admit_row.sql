-- Names the columns of an admit. The planner inlines this function, so it costs no call.
CREATE FUNCTION own.admit_row(p_admits bigint[], p_row int) RETURNS TABLE (
  ord bigint,
  group_index bigint,
  client_index bigint,
  type_index bigint,
  policy_index bigint,
  priority bigint,
  due_at bigint,
  created_at bigint,
  flags bigint, -- 1: the client made the id, 4: replaces, 8: comes from a FailStore, 16: never waits behind a run
  job_offset int, -- in p_jobs
  job_length int,
  fence bigint, -- -1: not handed out
  worker_index bigint
) LANGUAGE sql IMMUTABLE AS $$
  SELECT
    p_admits[(p_row - 1) * 13 + 1] AS ord,
    p_admits[(p_row - 1) * 13 + 2] AS group_index,
    p_admits[(p_row - 1) * 13 + 3] AS client_index,
    p_admits[(p_row - 1) * 13 + 4] AS type_index,
    p_admits[(p_row - 1) * 13 + 5] AS policy_index,
    p_admits[(p_row - 1) * 13 + 6] AS priority,
    p_admits[(p_row - 1) * 13 + 7] AS due_at,
    p_admits[(p_row - 1) * 13 + 8] AS created_at,
    p_admits[(p_row - 1) * 13 + 9] AS flags,
    p_admits[(p_row - 1) * 13 + 10]::int AS job_offset,
    p_admits[(p_row - 1) * 13 + 11]::int AS job_length,
    p_admits[(p_row - 1) * 13 + 12] AS fence,
    p_admits[(p_row - 1) * 13 + 13] AS worker_index
$$;
