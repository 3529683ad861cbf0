-- Additive: only functions write these columns.

-- The number of the contract's EndCause. NULL in the rows of older trackers, whose cause is derived when they are read.
ALTER TABLE lts.ended ADD COLUMN end_cause smallint;
ALTER TABLE lts.attempt ADD COLUMN end_cause smallint;
