-- Returns the column by which the index entries for a filter are found fastest: 'worker', 'type', 'group' or 'state'.
CREATE FUNCTION own.notes_index(p_states smallint[], p_groups int[], p_type text, p_workers int[]) RETURNS text LANGUAGE plpgsql STABLE
SET enable_bitmapscan = off AS $$
BEGIN
  IF p_type = '' AND p_groups IS NULL THEN
    -- The index entries of workers have no states, so they suffice only if nearly all runs match.
    RETURN CASE WHEN p_workers IS NOT NULL AND p_states @> '{${SUCCEEDED},${FAILED}}' THEN 'worker' ELSE 'state' END;
  END IF;
  -- Several groups can have most of all index entries, while states other than SUCCEEDED often have few.
  IF NOT ${SUCCEEDED} = ANY (p_states) AND (
    (p_type = '' AND cardinality(p_groups) > 1) OR NOT EXISTS (SELECT 1 FROM lts.block_kind WHERE state = ANY (p_states) OFFSET 5000)
  ) THEN
    RETURN 'state';
  END IF;
  RETURN CASE WHEN p_type <> '' THEN 'type' ELSE 'group' END;
END $$;
