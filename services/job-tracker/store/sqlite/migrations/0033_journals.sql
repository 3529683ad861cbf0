-- See journal-store.ts. Both tables have row ids, because SQLite would otherwise read long rows whole to compare their keys.
CREATE TABLE chunk (
  seq INTEGER NOT NULL,
  number INTEGER NOT NULL,
  records TEXT NOT NULL,
  results TEXT NOT NULL,
  PRIMARY KEY (seq, number)
) STRICT;

CREATE TABLE message (
  seq INTEGER NOT NULL,
  name TEXT NOT NULL,
  message_id TEXT NOT NULL,
  -- These three are NULL once the run has received the message.
  number INTEGER,
  at INTEGER,
  value TEXT,
  PRIMARY KEY (seq, name, message_id)
) STRICT;

CREATE INDEX message_unread ON message (seq, number) WHERE number IS NOT NULL;
