-- The manual runs of a schedule; see ScheduleRow in schedule-store.ts. Additive: trackers of 0.24.0 do not count them.
ALTER TABLE lts.schedule_next ADD COLUMN manual_runs bigint, ADD COLUMN last_manual_at bigint;
