-- What is removed by size goes before its retention is over: a repeat of its id could not be recognised, so it is refused.

-- No commit takes an id that was made before this time (milliseconds since 1970) and is not stored. It only grows.
ALTER TABLE counter ADD COLUMN known_since INTEGER NOT NULL DEFAULT 0;
