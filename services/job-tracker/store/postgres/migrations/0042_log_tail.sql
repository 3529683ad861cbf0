-- The rolling end of a long log; see LogRow in log-and-feedback-rows.ts. Additive: trackers of 0.24.0 leave both columns NULL.
ALTER TABLE lts.log ADD COLUMN tail_number bigint, ADD COLUMN dropped bigint;
