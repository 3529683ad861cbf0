-- lts.instance_rows with the columns that trackers of 0.23.0 expect.
CREATE OR REPLACE FUNCTION lts.instances_of(p_ids uuid[], p_is_whole boolean) RETURNS TABLE (
  place bigint, seq bigint, id uuid, "nodeGroup" text, "taskId" text, type text, policy text, priority int, "createdAt" bigint, "dueAt" bigint,
  "scheduledAt" bigint, "endedAt" bigint, state int, attempts int, "retryTimes" int, "lostTimes" int, worker text, "assignedAt" bigint,
  "lastWorker" text, message text, job bytea, "isAsleep" boolean, signals text, checkpoint text, unseen text, "signalTimes" text
) LANGUAGE sql STABLE AS $$
  SELECT place, seq, id, "nodeGroup", "taskId", type, policy, priority, "createdAt", "dueAt", "scheduledAt", "endedAt", state, attempts,
    "retryTimes", "lostTimes", worker, "assignedAt", "lastWorker", message, job, "isAsleep", signals, checkpoint, unseen, "signalTimes"
  FROM lts.instance_rows(p_ids, p_is_whole)
$$;
