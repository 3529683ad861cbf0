-- The end of a timed pause; see group-limits.ts.
ALTER TABLE node_group ADD COLUMN paused_until INTEGER;
