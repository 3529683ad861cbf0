-- The number of the contract's EndCause. NULL in older rows, whose cause is derived when they are read.
ALTER TABLE ended ADD COLUMN end_cause INTEGER;
ALTER TABLE attempt ADD COLUMN end_cause INTEGER;
