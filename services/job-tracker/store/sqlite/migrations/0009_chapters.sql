-- 64 blocks are a chapter. When all of them are noted, the tasks of their runs are noted together: a search for a task then
-- reads one row for a quarter of a million arrivals. `runs` are places in the chapter, see blocks.ts.

-- The chapters before this one are noted.
ALTER TABLE counter ADD COLUMN next_chapter INTEGER NOT NULL DEFAULT 0;

CREATE TABLE chapter_task (
  chapter INTEGER NOT NULL,
  part INTEGER NOT NULL,
  runs BLOB NOT NULL,
  PRIMARY KEY (chapter, part)
) STRICT, WITHOUT ROWID;
