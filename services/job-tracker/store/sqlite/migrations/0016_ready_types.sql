-- Leads a new owner to the first ready job of a type, past any backlog of others. '' means that the row is older than
-- this column and may have any type.
ALTER TABLE ready ADD COLUMN job_type TEXT NOT NULL DEFAULT '';

CREATE INDEX ready_type ON ready (job_type, group_id, priority, due_at, seq);
