-- Functions are in functions/, one file each: a release brings its texts when it opens the store. Additive: trackers of the
-- former release go on with them. This file is frozen: changes come as further numbered files.

-- Which texts the store has, and by which release: an older one that starts again must not put its own back.
CREATE TABLE lts.function_texts (
  one int PRIMARY KEY DEFAULT 1 CHECK (one = 1),
  release text NOT NULL,
  hash text NOT NULL
);

-- Versions 0.1 to 0.5 call those with more arguments.
DROP FUNCTION IF EXISTS
  lts.commit(int[], bigint[], text[], int[], text[], text[], bigint, text[], int[], bigint[], uuid[], text[], bytea, bigint[], bigint[], text[], bigint[], text[]),
  lts.apply_round(int, int, int, int, int, int, int[], int[], int[], int[], text[], bigint[], uuid[], text[], bytea, bigint[], bigint[], text[], bigint),
  lts.alter_schedule(bigint, int, int, text, int, bigint, bigint, bigint),
  lts.cancel(bigint, int, int, uuid, text, bigint, bigint),
  lts.cancel_waiting(lts.live, bigint, bigint, bigint);
