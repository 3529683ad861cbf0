-- What a search looks at first. 4,096 arrivals are a block; what it has is noted when all of them have come, so that a
-- search goes straight to the runs that can fit. Additive: trackers of the former release go on.
--
-- A commit that is on its way may end runs that a note does not know. So `late_before` is raised first; from then on what
-- ends before it is in `ended_late`. When all transactions that began before are over, the blocks are noted.

CREATE TABLE lts.arrivals (
  one int PRIMARY KEY DEFAULT 1 CHECK (one = 1),
  -- The blocks before this one are noted.
  next_block bigint NOT NULL DEFAULT 0,
  -- Runs that arrived before this one are in ended_late when they end.
  late_before bigint NOT NULL DEFAULT 0,
  -- Transactions before this one may not know it; NULL: not asked yet.
  known_from xid8
) WITH (fillfactor = 50);

INSERT INTO lts.arrivals DEFAULT VALUES;

-- When its first run ended, and its last one; 0: none had.
CREATE TABLE lts.block (
  block bigint NOT NULL,
  first_at bigint NOT NULL,
  last_at bigint NOT NULL
);
CREATE INDEX block_block ON lts.block (block);

-- Of these, runs are places in the block. A block that is noted again has its rows made anew.
CREATE TABLE lts.block_kind (
  block bigint NOT NULL,
  group_id int NOT NULL,
  -- As in ended; 0: it had not ended.
  state smallint NOT NULL,
  -- '*': any, where a block has too many to note.
  type text NOT NULL COLLATE "C",
  runs smallint[] NOT NULL
);
CREATE INDEX block_kind_state ON lts.block_kind (state, block, group_id, type);

CREATE TABLE lts.block_worker (
  block bigint NOT NULL,
  worker_id int NOT NULL,
  runs smallint[] NOT NULL
);
CREATE INDEX block_worker_worker ON lts.block_worker (worker_id, block);

-- Tasks are many: they lie in 64 parts by their hash; runs has the rest of it, times 4,096, with the place.
CREATE TABLE lts.block_task (
  block bigint NOT NULL,
  part smallint NOT NULL,
  runs int[] NOT NULL
);
CREATE INDEX block_task_part ON lts.block_task (part, block);

-- To compress them would cost more than to write them.
ALTER TABLE lts.block_kind ALTER COLUMN runs SET STORAGE EXTERNAL;
ALTER TABLE lts.block_worker ALTER COLUMN runs SET STORAGE EXTERNAL;
ALTER TABLE lts.block_task ALTER COLUMN runs SET STORAGE EXTERNAL;

-- What has ended since its block was noted.
CREATE TABLE lts.ended_late (
  seq bigint PRIMARY KEY,
  ended_at bigint NOT NULL,
  state smallint NOT NULL,
  worker_id int
);

-- The trigger needs a function that is there: functions/note_late.sql then replaces this one.
CREATE FUNCTION lts.note_late() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;
CREATE TRIGGER note_late AFTER INSERT ON lts.ended REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION lts.note_late();
