-- What lts.commit gives back. This file is frozen: changes come as further numbered files.

CREATE TYPE lts.outcome AS (
  -- 1 to 26: see functions/commit.sql.
  what smallint,
  ord int,
  numbers bigint[],
  id uuid,
  name text,
  type text,
  policy text,
  job bytea
);
