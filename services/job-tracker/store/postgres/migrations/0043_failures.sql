-- Additive: trackers of 0.24.0 neither read nor write these columns.

-- The Dismissal of status-store.ts as JSON. NULL: nobody has dismissed the failure.
ALTER TABLE lts.ended ADD COLUMN dismissal text;

-- True from a failed attempt until the next one begins; see backoff.ts. It counts only while the run waits for a time.
ALTER TABLE lts.live ADD COLUMN in_backoff boolean;
UPDATE lts.live SET in_backoff = true WHERE state = 1 AND retry_times > 0 AND is_asleep IS NOT TRUE;
CREATE INDEX live_backoff ON lts.live (group_id, seq) WHERE in_backoff AND state = 1 AND due_at < 8640000000000000;
