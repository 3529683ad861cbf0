-- A hash of the task id that users know. The runs of its schedule (#task#time, $task#time) have the same one.
CREATE FUNCTION own.task_hash(task_key text) RETURNS bigint LANGUAGE sql IMMUTABLE AS $$
  SELECT hashtextextended((CASE WHEN left(task_key, 1) IN ('#', '$') THEN split_part(substr(task_key, 2), '#', 1) ELSE task_key END) COLLATE "C", 0) & 33554431
$$;
