-- Makes one row of the result of a commit. lts.outcome_kind lists the values of `what`.
CREATE OR REPLACE FUNCTION lts.outcome(what int, ord bigint, numbers bigint[], id uuid DEFAULT NULL, name text DEFAULT NULL, job bytea DEFAULT NULL)
RETURNS lts.outcome LANGUAGE sql IMMUTABLE AS
$$ SELECT ROW($1::smallint, $2::int, $3, $4, $5, NULL, NULL, $6)::lts.outcome $$;
