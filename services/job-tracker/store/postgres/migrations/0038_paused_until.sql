-- Additive: only a function writes this column.

-- The end of a timed pause; see group-limits.ts.
ALTER TABLE lts.node_group ADD COLUMN paused_until bigint;
