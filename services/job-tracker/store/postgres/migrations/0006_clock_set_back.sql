-- A clock that was ahead for a while is made up for: who takes a partition after it was set back puts right what it has put
-- off. Additive: trackers of the former release go on, and put nothing right. This file is frozen: changes come as further
-- numbered files.

-- Which times have run, when that is not simply all up to last_at: see ran-record.ts.
ALTER TABLE lts.schedule_next ADD COLUMN ran text COLLATE "C";
-- By which clock it last passed over times; NULL: never. Changes of it have updated_at.
ALTER TABLE lts.schedule_next ADD COLUMN moved_at bigint;
