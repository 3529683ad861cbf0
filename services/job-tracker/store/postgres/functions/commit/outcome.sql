-- Makes one row of the result of a commit. own.outcome_kind lists the values of `what`.
CREATE FUNCTION own.outcome(what int, ord bigint, numbers bigint[], id uuid DEFAULT NULL, name text DEFAULT NULL, job bytea DEFAULT NULL)
RETURNS own.outcome LANGUAGE sql IMMUTABLE AS
$$ SELECT ROW($1::smallint, $2::int, $3, $4, $5, NULL, NULL, $6)::own.outcome $$;
