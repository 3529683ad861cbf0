-- 64 blocks are a chapter (see 0009_blocks.sql). When all of them are noted, the tasks of their runs are noted together: a
-- search for a task then reads one row for a quarter of a million arrivals. Additive: trackers of the former release go on.

-- The chapters before this one are noted.
ALTER TABLE lts.arrivals ADD COLUMN next_chapter bigint NOT NULL DEFAULT 0;

-- In 2,048 parts by the hash of the task; runs has 13 more bits of it, times 262,144, with the place in the chapter.
CREATE TABLE lts.chapter_task (
  chapter bigint NOT NULL,
  part smallint NOT NULL,
  runs int[] NOT NULL
);
CREATE INDEX chapter_task_part ON lts.chapter_task (chapter, part);
ALTER TABLE lts.chapter_task ALTER COLUMN runs SET STORAGE EXTERNAL;

-- What is of a rare type or a quiet group is found without a look at the notes of all others.
CREATE INDEX block_kind_type ON lts.block_kind (type, block);
CREATE INDEX block_kind_group ON lts.block_kind (group_id, block);
