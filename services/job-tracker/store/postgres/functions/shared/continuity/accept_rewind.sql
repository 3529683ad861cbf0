-- Stores the next revision of the record of rewinds, and lets trackers write again under raised epochs. Returns false if
-- another process has changed the record.
CREATE OR REPLACE FUNCTION lts.accept_rewind(p_kind text, p_name text, p_revision bigint, p_changed_at bigint, p_body text, p_epoch bigint)
RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO lts.catalog AS c (kind, name, revision, changed_at, body) VALUES (p_kind, p_name, p_revision, p_changed_at, p_body)
  ON CONFLICT (kind, name) DO UPDATE SET revision = p_revision, changed_at = p_changed_at, body = p_body WHERE c.revision = p_revision - 1;
  IF NOT FOUND THEN
    RETURN false;
  END IF;
  PERFORM lts.raise_epochs(p_epoch);
  UPDATE lts.meta SET lineage = lts.lineage();
  -- Background writes name a schedule by its number and have no epoch, so a lost number must not be given again.
  PERFORM setval('lts.sched', nextval('lts.sched') + 10000000);
  RETURN true;
END $$;
