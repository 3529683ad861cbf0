-- The registry of --registry postgres; see registry/session.ts. Additive: trackers of the former release use none of it.

-- The registry through which the trackers of this store find each other. NULL until a tracker or a command names one.
ALTER TABLE lts.meta ADD COLUMN registry text;

-- The lease of one process. It is renewed several times a second, so no index has a column that changes.
CREATE TABLE lts.registry_session (
  session uuid PRIMARY KEY,
  -- Number of the last beat. An earlier one that arrives late changes nothing.
  beat bigint NOT NULL,
  timeout interval NOT NULL,
  renewed_at timestamptz NOT NULL,
  -- Start of the time in which the lease was renewed without a gap.
  steady_since timestamptz NOT NULL
) WITH (fillfactor = 10, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 200, autovacuum_vacuum_cost_delay = 0);

-- Members and places in elections. They end with their session.
CREATE TABLE lts.registry_entry (
  session uuid NOT NULL REFERENCES lts.registry_session ON DELETE CASCADE,
  -- Number of the entry within its session.
  key int NOT NULL,
  sequence bigint GENERATED ALWAYS AS IDENTITY,
  -- members/KIND or elections/NAME.
  list text NOT NULL,
  -- A member as JSON, or the id of a candidate.
  data text NOT NULL,
  PRIMARY KEY (session, key)
);

CREATE TABLE lts.registry_document (
  path text PRIMARY KEY,
  version bigint NOT NULL,
  data bytea NOT NULL
);
