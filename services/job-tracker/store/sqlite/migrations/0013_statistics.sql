-- What happened to how many runs, by group and type. See statistics-store.ts.
CREATE TABLE counted (
  counted_id INTEGER PRIMARY KEY,
  -- Empty: all groups.
  node_group TEXT NOT NULL,
  -- Empty: all types. Others begin with "=".
  type TEXT NOT NULL,
  used_at INTEGER NOT NULL,
  UNIQUE (node_group, type)
) STRICT;

-- Each process has rows of its own, so a take-over within a minute loses nothing.
CREATE TABLE run_count (
  counted_id INTEGER NOT NULL,
  stretch INTEGER NOT NULL,
  at INTEGER NOT NULL,
  process INTEGER NOT NULL,
  counts TEXT NOT NULL,
  PRIMARY KEY (counted_id, stretch, at, process)
) STRICT, WITHOUT ROWID;

-- Releases of the code of workers.
CREATE TABLE release (
  node_group TEXT NOT NULL,
  name TEXT NOT NULL,
  first_at INTEGER NOT NULL,
  PRIMARY KEY (node_group, name)
) STRICT, WITHOUT ROWID;
