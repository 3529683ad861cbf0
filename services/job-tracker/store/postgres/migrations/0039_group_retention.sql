-- Additive: only a function writes these columns.

-- The retention of a group; see group-limits.ts.
ALTER TABLE lts.node_group ADD COLUMN erase_after_ms bigint, ADD COLUMN keep_ms bigint, ADD COLUMN keep_failed_ms bigint;
