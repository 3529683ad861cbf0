-- What a worker has run in a block, so that a search skips the blocks in which it ran nothing that fits. NULL means that
-- the note is older than these columns.
ALTER TABLE lts.block_worker ADD COLUMN group_ids int[], ADD COLUMN types text[] COLLATE "C";
