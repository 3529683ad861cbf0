-- What happened to how many runs, by group and type. See statistics-store.ts.
CREATE TABLE lts.counted (
  counted_id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  -- Empty: all groups.
  node_group text NOT NULL,
  -- Empty: all types. Others begin with "=".
  type text NOT NULL,
  used_at bigint NOT NULL,
  UNIQUE (node_group, type)
);

-- Each process has rows of its own, so a take-over within a minute loses nothing.
CREATE TABLE lts.run_count (
  counted_id int NOT NULL,
  stretch int NOT NULL,
  at bigint NOT NULL,
  process bigint NOT NULL,
  counts text NOT NULL,
  PRIMARY KEY (counted_id, stretch, at, process)
);

-- Releases of the code of workers.
CREATE TABLE lts.release (
  node_group text NOT NULL,
  name text NOT NULL,
  first_at bigint NOT NULL,
  PRIMARY KEY (node_group, name)
);
