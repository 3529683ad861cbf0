-- Additive: a tracker of the former release does not read the table.

-- The record of request ids; see request-store.ts. `answer` and `related_id` are those of `instance`.
CREATE TABLE lts.request (
  key uuid PRIMARY KEY,
  id uuid NOT NULL,
  -- The submission has not ended before this time.
  kept_from bigint NOT NULL,
  content int NOT NULL,
  answer smallint NOT NULL,
  related_id uuid,
  type text NOT NULL
);

CREATE INDEX request_kept_from ON lts.request (kept_from);
