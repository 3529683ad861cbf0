-- The value of lts.lineage() that trackers have accepted. NULL until a tracker opens the store.
ALTER TABLE lts.meta ADD COLUMN lineage text;

-- The last writes of each process of a tracker. A process that misses its own knows that the store went back in time.
-- Rows are inserted and deleted but never updated, so that no write waits for the lock of one that hangs.
CREATE TABLE lts.write_mark (
  writer uuid NOT NULL,
  number bigint NOT NULL,
  at bigint NOT NULL,
  -- Whether the write waited for a standby, or was the last of its process.
  is_safe boolean NOT NULL,
  PRIMARY KEY (writer, number)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = false);
