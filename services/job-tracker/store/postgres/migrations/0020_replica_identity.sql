-- With a publication FOR ALL TABLES, PostgreSQL refuses to delete rows of a table that has neither a primary key nor
-- another replica identity. The whole row costs nothing unless wal_level is logical.
ALTER TABLE lts.block REPLICA IDENTITY FULL;
ALTER TABLE lts.block_kind REPLICA IDENTITY FULL;
ALTER TABLE lts.block_task REPLICA IDENTITY FULL;
ALTER TABLE lts.block_worker REPLICA IDENTITY FULL;
ALTER TABLE lts.chapter_task REPLICA IDENTITY FULL;
