-- What a worker has run in a block, so that a search skips the blocks in which it ran nothing that fits. Notes of earlier
-- releases have no row here.
CREATE TABLE block_worker_kinds (
  worker_id INTEGER NOT NULL,
  block INTEGER NOT NULL,
  -- Ids of kinds, as a JSON array.
  kinds TEXT NOT NULL,
  PRIMARY KEY (worker_id, block)
) STRICT, WITHOUT ROWID;

-- Also applies when a running tracker of an earlier release notes a block again.
CREATE TRIGGER block_worker_deleted AFTER DELETE ON block_worker BEGIN
  DELETE FROM block_worker_kinds WHERE worker_id = old.worker_id AND block = old.block;
END;
