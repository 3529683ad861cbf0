-- The rolling end of a long log; see LogRow in log-and-feedback-rows.ts. Trackers of 0.24.0 leave both columns NULL.
ALTER TABLE log ADD COLUMN tail_number INTEGER;
ALTER TABLE log ADD COLUMN dropped INTEGER;
