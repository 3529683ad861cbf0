-- The rows that the functions of this release exchange with its trackers.
CREATE TYPE own.outcome AS (what smallint, ord int, numbers bigint[], id uuid, name text, type text, policy text, job bytea);
CREATE TYPE own.enrolling AS (
  ord int, id uuid, mine boolean, part int, "group" int, client int, task text, type text, priority int, created bigint, feedback boolean,
  replaces boolean, late boolean, policy text, plan text, next bigint, job text, suspended boolean, waits boolean
);
