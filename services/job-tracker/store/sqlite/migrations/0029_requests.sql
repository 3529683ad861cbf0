-- The record of request ids; see request-store.ts. `answer` and `related_id` are those of `instance`.
CREATE TABLE request (
  key BLOB PRIMARY KEY,
  id BLOB NOT NULL,
  type TEXT NOT NULL,
  content INTEGER NOT NULL,
  answer INTEGER NOT NULL,
  related_id BLOB,
  -- The submission has not ended before this time.
  kept_from INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

CREATE INDEX request_kept_from ON request (kept_from);
