-- The retention of a group; see group-limits.ts.
ALTER TABLE node_group ADD COLUMN erase_after_ms INTEGER;
ALTER TABLE node_group ADD COLUMN keep_ms INTEGER;
ALTER TABLE node_group ADD COLUMN keep_failed_ms INTEGER;

-- 1 while the unused space of the file may have copies of erased content.
ALTER TABLE counter ADD COLUMN has_erased INTEGER NOT NULL DEFAULT 0;
