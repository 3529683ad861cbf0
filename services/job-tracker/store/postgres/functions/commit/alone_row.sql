-- Names the columns of a transition that runs alone. Inlined like own.admit_row.
CREATE FUNCTION own.alone_row(p_alone bigint[], p_row int) RETURNS TABLE (
  ord bigint,
  kind text,
  part int,
  group_index bigint,
  first_number bigint, -- own.apply_alone says what the two numbers mean for each kind
  second_number bigint
) LANGUAGE sql IMMUTABLE AS $$
  SELECT
    p_alone[(p_row - 1) * 6 + 1] AS ord,
    (ARRAY['cancelId', 'cancelTask', 'promote', 'late', 'limit', 'enrolls', 'fires', 'alter', 'release', 'endRuns', 'limitKey', 'hurry', 'save', 'signal', 'addState', 'see', 'rest', 'addRequests', 'saveJournal', 'message'])[p_alone[(p_row - 1) * 6 + 2]] AS kind,
    p_alone[(p_row - 1) * 6 + 3]::int AS part,
    p_alone[(p_row - 1) * 6 + 4] AS group_index,
    p_alone[(p_row - 1) * 6 + 5] AS first_number,
    p_alone[(p_row - 1) * 6 + 6] AS second_number
$$;
