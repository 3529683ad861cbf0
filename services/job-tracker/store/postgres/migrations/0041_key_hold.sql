-- The places that cancelled runs keep in their keys; see KeyHold in key-store.ts. Additive: trackers of 0.24.0 ignore them.
CREATE TABLE lts.key_hold (
  group_id int NOT NULL,
  name text COLLATE "C" NOT NULL,
  id uuid NOT NULL,
  PRIMARY KEY (group_id, name, id)
);
