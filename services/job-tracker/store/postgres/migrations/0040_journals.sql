-- Additive: nothing is written here while an older tracker is registered.

-- See journal-store.ts.
CREATE TABLE lts.chunk (
  id uuid NOT NULL,
  number int NOT NULL,
  records text NOT NULL,
  results text NOT NULL,
  PRIMARY KEY (id, number)
) PARTITION BY RANGE (id);

CREATE TABLE lts.message (
  id uuid NOT NULL,
  name text COLLATE "C" NOT NULL,
  message_id text COLLATE "C" NOT NULL,
  -- These three are NULL once the run has received the message.
  number int,
  at bigint,
  value text,
  PRIMARY KEY (id, name, message_id)
) PARTITION BY RANGE (id);

CREATE INDEX message_unread ON lts.message (id, number) WHERE number IS NOT NULL;

-- Both get the partitions that the other histories have.
DO $$
DECLARE
  v_each record;
BEGIN
  FOR v_each IN
    SELECT parent, substr(c.relname, length('instance') + 1) AS suffix, pg_get_expr(c.relpartbound, c.oid) AS bound
    FROM pg_inherits h JOIN pg_class c ON c.oid = h.inhrelid, unnest(ARRAY['chunk', 'message']) parent
    WHERE h.inhparent = 'lts.instance'::regclass
  LOOP
    EXECUTE format('CREATE TABLE lts.%I PARTITION OF lts.%I %s', v_each.parent || v_each.suffix, v_each.parent, v_each.bound);
  END LOOP;
END $$;
