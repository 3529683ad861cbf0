-- People who log in with a password. `password` is its hash, `roles` are separated by spaces, `stamp` is new after each change.
CREATE TABLE login_user (
  name TEXT PRIMARY KEY,
  password TEXT NOT NULL,
  roles TEXT NOT NULL,
  stamp TEXT NOT NULL,
  created_at INTEGER NOT NULL,
  changed_at INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- Sessions. One is over when its stamp is not that of its person any more. Its row stays until its last token has expired.
CREATE TABLE login_session (
  id TEXT PRIMARY KEY,
  name TEXT NOT NULL,
  address TEXT NOT NULL,
  device TEXT NOT NULL,
  stamp TEXT NOT NULL,
  created_at INTEGER NOT NULL,
  used_at INTEGER NOT NULL,
  ends_at INTEGER NOT NULL
) STRICT, WITHOUT ROWID;

-- The key that signs the tokens of sessions, as a JWK. There is one.
CREATE TABLE login_key (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  key TEXT NOT NULL
) STRICT;
