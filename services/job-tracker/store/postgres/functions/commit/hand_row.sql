-- Names the columns of a hand-out: a start or a reassign. Inlined like own.admit_row.
CREATE FUNCTION own.hand_row(p_hands bigint[], p_row int) RETURNS TABLE (
  ord bigint,
  part bigint,
  seq bigint,
  attempt bigint,
  fence bigint,
  worker_index bigint,
  assigned_at bigint,
  flags bigint -- 1: return the job, 2: reassign
) LANGUAGE sql IMMUTABLE AS $$
  SELECT
    p_hands[(p_row - 1) * 8 + 1] AS ord,
    p_hands[(p_row - 1) * 8 + 2] AS part,
    p_hands[(p_row - 1) * 8 + 3] AS seq,
    p_hands[(p_row - 1) * 8 + 4] AS attempt,
    p_hands[(p_row - 1) * 8 + 5] AS fence,
    p_hands[(p_row - 1) * 8 + 6] AS worker_index,
    p_hands[(p_row - 1) * 8 + 7] AS assigned_at,
    p_hands[(p_row - 1) * 8 + 8] AS flags
$$;
