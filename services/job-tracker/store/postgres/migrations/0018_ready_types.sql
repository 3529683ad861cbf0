-- Leads a new owner to the first ready job of a type, past any backlog of others. '' means that the row is older than
-- this column and may have any type.
ALTER TABLE lts.live ADD COLUMN job_type text COLLATE "C" NOT NULL DEFAULT '';

CREATE INDEX live_ready_type ON lts.live (job_type, group_id, priority, due_at, seq) WHERE state = 2;
