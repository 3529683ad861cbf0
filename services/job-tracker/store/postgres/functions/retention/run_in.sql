-- The run that a task names: as the key of a part, or as the task of a step in another group. Else NULL.
CREATE FUNCTION own.run_in(p_task text) RETURNS uuid LANGUAGE sql IMMUTABLE AS $$
  SELECT CASE WHEN starts_with(p_task, '$%') THEN substr(p_task, 3, 36)::uuid
    WHEN substr(p_task, 37, 1) = '/' AND p_task ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}' THEN substr(p_task, 1, 36)::uuid END
$$;
