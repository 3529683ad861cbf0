-- Replaced by lts.noted_runs_of, which takes several groups. Only lts.find_runs called it, which this release replaces with it.
DROP FUNCTION IF EXISTS lts.noted_runs(smallint[], bigint, int, text, int[], bigint, bigint, bigint, int);
