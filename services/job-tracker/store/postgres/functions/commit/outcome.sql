-- Makes one row of the result of a commit. Inlined.
CREATE FUNCTION own.outcome(
  kind text, ord int, members json DEFAULT NULL, numbers bigint[] DEFAULT NULL, id uuid DEFAULT NULL, node_group text DEFAULT NULL,
  type text DEFAULT NULL, policy text DEFAULT NULL, checkpoint text DEFAULT NULL, job bytea DEFAULT NULL
) RETURNS own.outcome LANGUAGE sql IMMUTABLE AS
$$ SELECT ROW($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)::own.outcome $$;
