-- Which times of a schedule have run, when that is not simply all up to last_at: see ran-record.ts. So a clock that was
-- ahead for a while can be made up for.

ALTER TABLE schedule ADD COLUMN ran TEXT;

-- By which clock it last passed over times; NULL: never. Changes of it have updated_at.
ALTER TABLE schedule ADD COLUMN moved_at INTEGER;
