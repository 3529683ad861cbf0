"""The SQL of `lts outbox schema`, by Django's name for each database. A test compares the two."""

SCHEMAS = {
    "postgresql": """\
CREATE TABLE IF NOT EXISTS lts_submit (
  seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  node_group text NOT NULL,
  job text NOT NULL CONSTRAINT lts_submit_is_json CHECK (CAST(job AS json) IS NOT NULL),
  nonce text NOT NULL DEFAULT gen_random_uuid(),
  created_at bigint NOT NULL DEFAULT CAST(extract(epoch FROM clock_timestamp()) * 1000 AS bigint),
  instance_id text,
  error text
);
CREATE INDEX IF NOT EXISTS lts_submit_waiting ON lts_submit (seq) WHERE error IS NULL;
CREATE TABLE IF NOT EXISTS lts_outbox_relay (
  id integer PRIMARY KEY,
  holder text NOT NULL,
  until bigint NOT NULL
);
""",
    "mysql": """\
CREATE TABLE IF NOT EXISTS lts_submit (
  seq bigint NOT NULL AUTO_INCREMENT PRIMARY KEY,
  node_group varchar(255) NOT NULL,
  job longtext NOT NULL CHECK (JSON_VALID(job)),
  nonce char(36) CHARACTER SET ascii NOT NULL DEFAULT (UUID()),
  created_at bigint NOT NULL DEFAULT (TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(3)) DIV 1000),
  instance_id varchar(36),
  error varchar(700),
  INDEX lts_submit_waiting (error, seq)
) ENGINE = InnoDB CHARACTER SET utf8mb4;
CREATE TABLE IF NOT EXISTS lts_outbox_relay (
  id integer PRIMARY KEY,
  holder text NOT NULL,
  until bigint NOT NULL
);
""",
    "sqlite": """\
CREATE TABLE IF NOT EXISTS lts_submit (
  seq INTEGER PRIMARY KEY AUTOINCREMENT,
  node_group text NOT NULL,
  job text NOT NULL CHECK (json_valid(job)),
  nonce text NOT NULL DEFAULT (hex(randomblob(16))),
  created_at bigint NOT NULL DEFAULT (CAST((julianday('now') - 2440587.5) * 86400000 AS bigint)),
  instance_id text,
  error text
);
CREATE INDEX IF NOT EXISTS lts_submit_waiting ON lts_submit (seq) WHERE error IS NULL;
CREATE TABLE IF NOT EXISTS lts_outbox_relay (
  id integer PRIMARY KEY,
  holder text NOT NULL,
  until bigint NOT NULL
);
""",
}
