-- Returns the ids of a commit that the store may have forgotten. A run keeps its parts, so their ids are not among them.
CREATE FUNCTION own.forgettable_ids(p_ids uuid[], p_tasks text[]) RETURNS uuid[] LANGUAGE plpgsql AS $$
BEGIN
  IF (SELECT known_since FROM lts.meta) = 0 THEN
    RETURN p_ids;
  END IF;
  RETURN ARRAY(SELECT a.id FROM unnest(p_ids, p_tasks) a(id, task) WHERE NOT starts_with(a.task, '$%'));
END $$;
