-- Additive: a tracker of the former release leaves the column as it is, and the next owner catches up.

-- See ScheduleRow.periods.
ALTER TABLE lts.schedule_next ADD COLUMN periods text COLLATE "C";
