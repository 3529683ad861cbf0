-- What a search looks at first. 4,096 arrivals are a block; what it has is noted when all of them have come, so that a
-- search goes straight to the runs that can fit. `runs` are places in the block, see blocks.ts.

-- The blocks before this one are noted.
ALTER TABLE counter ADD COLUMN next_block INTEGER NOT NULL DEFAULT 0;

-- When its first run ended, and its last one; 0: none had.
CREATE TABLE block (
  block INTEGER PRIMARY KEY,
  first_at INTEGER NOT NULL,
  last_at INTEGER NOT NULL
) STRICT;

CREATE TABLE kind (
  kind_id INTEGER PRIMARY KEY,
  group_id INTEGER NOT NULL,
  -- As in ended; 0: it had not ended.
  state INTEGER NOT NULL,
  -- NULL: any, where a block has too many to note.
  type TEXT,
  UNIQUE (group_id, state, type)
) STRICT;

CREATE TABLE block_kind (
  kind_id INTEGER NOT NULL,
  block INTEGER NOT NULL,
  runs BLOB NOT NULL,
  PRIMARY KEY (kind_id, block)
) STRICT, WITHOUT ROWID;

CREATE TABLE block_worker (
  worker_id INTEGER NOT NULL,
  block INTEGER NOT NULL,
  runs BLOB NOT NULL,
  PRIMARY KEY (worker_id, block)
) STRICT, WITHOUT ROWID;

-- Tasks are many: they lie in 16 parts by their hash, and runs has the rest of it.
CREATE TABLE block_task (
  part INTEGER NOT NULL,
  block INTEGER NOT NULL,
  runs BLOB NOT NULL,
  PRIMARY KEY (part, block)
) STRICT, WITHOUT ROWID;

-- What has ended since its block was noted.
CREATE TABLE ended_late (
  seq INTEGER PRIMARY KEY,
  state INTEGER NOT NULL,
  ended_at INTEGER NOT NULL,
  worker_id INTEGER
) STRICT;
