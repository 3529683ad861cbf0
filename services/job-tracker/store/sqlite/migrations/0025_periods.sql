-- See ScheduleRow.periods.
ALTER TABLE schedule ADD COLUMN periods TEXT;
