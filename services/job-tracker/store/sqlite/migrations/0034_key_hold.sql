-- The places that cancelled runs keep in their keys; see KeyHold in key-store.ts. Trackers of 0.24.0 ignore them.
CREATE TABLE key_hold (
  group_id INTEGER NOT NULL,
  name TEXT NOT NULL,
  id BLOB NOT NULL,
  PRIMARY KEY (group_id, name, id)
) STRICT, WITHOUT ROWID;
