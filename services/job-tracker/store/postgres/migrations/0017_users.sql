-- People who log in with a password. `password` is its hash, `roles` are separated by spaces, `stamp` is new after each change.
CREATE TABLE lts.login_user (
  name text PRIMARY KEY,
  password text NOT NULL,
  roles text NOT NULL,
  stamp text NOT NULL,
  created_at bigint NOT NULL,
  changed_at bigint NOT NULL
);

-- Sessions. One is over when its stamp is not that of its person any more. Its row stays until its last token has expired.
CREATE TABLE lts.login_session (
  id text PRIMARY KEY,
  name text NOT NULL,
  address text NOT NULL,
  device text NOT NULL,
  stamp text NOT NULL,
  created_at bigint NOT NULL,
  used_at bigint NOT NULL,
  ends_at bigint NOT NULL
);

-- The key that signs the tokens of sessions, as a JWK. There is one.
CREATE TABLE lts.login_key (
  id int PRIMARY KEY CHECK (id = 1),
  key text NOT NULL
);
