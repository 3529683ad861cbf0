-- The Dismissal of status-store.ts as JSON. NULL: nobody has dismissed the failure.
ALTER TABLE ended ADD COLUMN dismissal TEXT;

-- 1 if the run waits for the next attempt after a failed one; see backoff.ts.
ALTER TABLE waiting ADD COLUMN in_backoff INTEGER;
UPDATE waiting SET in_backoff = 1
  WHERE retry_times > 0 AND due_at < 8640000000000000 AND seq NOT IN (SELECT seq FROM run_state WHERE is_asleep = 1);
CREATE INDEX waiting_backoff ON waiting (group_id, seq) WHERE in_backoff = 1;
