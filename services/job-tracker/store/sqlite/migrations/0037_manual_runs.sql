-- The manual runs of a schedule; see ScheduleRow in schedule-store.ts. Trackers of 0.24.0 do not count them.
ALTER TABLE schedule ADD COLUMN manual_runs INTEGER;
ALTER TABLE schedule ADD COLUMN last_manual_at INTEGER;
