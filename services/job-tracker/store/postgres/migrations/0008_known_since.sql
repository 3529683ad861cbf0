-- What is removed by size goes before its retention is over: a repeat of its id could not be recognised, so it is refused.
-- Additive: trackers of the former release obey the same rule, as the commit holds it. This file is frozen: changes come as
-- further numbered files.

-- No commit takes an id that was made before this time (milliseconds since 1970) and is not stored. It only grows.
ALTER TABLE lts.meta ADD COLUMN known_since bigint NOT NULL DEFAULT 0;
