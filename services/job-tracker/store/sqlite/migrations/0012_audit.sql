-- Who changed what: one row for each call, never changed. Texts are empty where there is nothing to say.
CREATE TABLE audit (
  seq INTEGER PRIMARY KEY,
  at INTEGER NOT NULL,
  jobs INTEGER NOT NULL,
  caller TEXT NOT NULL,
  via TEXT NOT NULL,
  address TEXT NOT NULL,
  method TEXT NOT NULL,
  node_group TEXT NOT NULL,
  target TEXT NOT NULL,
  old_value TEXT NOT NULL,
  new_value TEXT NOT NULL,
  reason TEXT NOT NULL,
  message TEXT NOT NULL
) STRICT;

-- Tokens that are no longer valid: one by its id, or with an empty id all of the name that were made until then.
CREATE TABLE revoked (
  name TEXT NOT NULL,
  token_id TEXT NOT NULL,
  revoked_at INTEGER NOT NULL,
  PRIMARY KEY (name, token_id)
) STRICT, WITHOUT ROWID;
