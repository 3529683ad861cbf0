-- Kept for trackers of version 0.1, which call it.
CREATE OR REPLACE FUNCTION lts.make_partitions(from_at bigint, to_at bigint) RETURNS int LANGUAGE sql AS
$$ SELECT lts.make_stretches(from_at, to_at, 86400000) $$;
