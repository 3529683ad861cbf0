-- Who changed what: one row for each call, never changed. Texts are empty where there is nothing to say.
CREATE TABLE lts.audit (
  seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  at bigint NOT NULL,
  jobs bigint NOT NULL,
  caller text NOT NULL,
  via text NOT NULL,
  address text NOT NULL,
  method text NOT NULL,
  node_group text NOT NULL,
  target text NOT NULL,
  old_value text NOT NULL,
  new_value text NOT NULL,
  reason text NOT NULL,
  message text NOT NULL
);

-- Tokens that are no longer valid: one by its id, or with an empty id all of the name that were made until then.
CREATE TABLE lts.revoked (
  name text NOT NULL,
  token_id text NOT NULL,
  revoked_at bigint NOT NULL,
  PRIMARY KEY (name, token_id)
);
