-- Moves the bound of the known ids before anything below it is deleted. Commits read it under the lock of their
-- ownership rows, so this call waits for running commits, and later ones see the new bound. No commit waits for it
-- longer than the lock_timeout. It does not wait for the disk, because the deletion comes later in the log and does.
CREATE FUNCTION own.forget_before(p_at bigint) RETURNS void LANGUAGE plpgsql
SET lock_timeout = '200ms' AS $$
BEGIN
  PERFORM set_config('synchronous_commit', 'off', true);
  LOCK TABLE lts.ownership IN EXCLUSIVE MODE;
  UPDATE lts.meta SET known_since = greatest(known_since, p_at);
END $$;
