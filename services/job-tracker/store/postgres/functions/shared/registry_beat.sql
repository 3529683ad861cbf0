-- Renews the lease of a session, ends the sessions of others that have run out, and makes its entries equal to p_entries.
-- Returns whether the session was missing, all entries, and the documents whose version is not the one in p_versions.
CREATE OR REPLACE FUNCTION lts.registry_beat(p_session uuid, p_beat bigint, p_timeout_ms bigint, p_entries jsonb, p_versions jsonb)
RETURNS TABLE (is_new boolean, entries jsonb, documents jsonb) LANGUAGE plpgsql AS $$
DECLARE
  v_now CONSTANT timestamptz := clock_timestamp();
  v_timeout CONSTANT interval := p_timeout_ms * interval '1 ms';
  v_max_gap interval;
  v_steady_since timestamptz;
  v_expired record;
BEGIN
  -- The next beat repeats what a crash loses, so a beat need not wait for the disk or a standby.
  PERFORM set_config('synchronous_commit', 'off', true), set_config('lock_timeout', (p_timeout_ms / 4)::text, true);
  is_new := NOT EXISTS (SELECT 1 FROM lts.registry_session WHERE session = p_session FOR UPDATE);
  -- The shortest timeout counts: an outage that a long lease hardly notices may have ended a short one.
  v_max_gap := least(v_timeout, (SELECT min(timeout) FROM lts.registry_session)) / 2;
  INSERT INTO lts.registry_session AS s (session, beat, timeout, renewed_at, steady_since) VALUES (p_session, p_beat, v_timeout, v_now, v_now)
  ON CONFLICT (session) DO UPDATE SET beat = p_beat, renewed_at = v_now,
    steady_since = CASE WHEN v_now BETWEEN s.renewed_at AND s.renewed_at + v_max_gap THEN s.steady_since ELSE v_now END
  WHERE s.beat < p_beat RETURNING s.steady_since INTO v_steady_since;
  IF NOT FOUND THEN
    RETURN;
  END IF;

  -- Only the time in which this session was steady counts against others: before it, the server may have been away for
  -- all, or its clock was set. A lease far in the future is from before the clock was set back.
  FOR v_expired IN
    SELECT session, beat, timeout FROM lts.registry_session
    WHERE v_steady_since + timeout < v_now AND (renewed_at + timeout < v_now OR renewed_at - timeout > clock_timestamp())
  LOOP
    -- A statement whose last bytes never arrive keeps its locks, and no timeout of the server ends it. Its sender gave
    -- it up after half of the timeout.
    BEGIN
      PERFORM pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE datname = current_database() AND starts_with(application_name, 'lts/registry/') AND pid <> pg_backend_pid()
        AND xact_start NOT BETWEEN v_now - v_expired.timeout / 2 AND v_now + v_expired.timeout / 2;
    EXCEPTION WHEN insufficient_privilege THEN
      NULL;
    END;
    DELETE FROM lts.registry_session WHERE session IN (
      SELECT session FROM lts.registry_session WHERE session = v_expired.session AND beat = v_expired.beat FOR UPDATE SKIP LOCKED);
  END LOOP;

  DELETE FROM lts.registry_entry WHERE session = p_session AND NOT p_entries @> jsonb_build_array(jsonb_build_object('key', key));
  IF jsonb_array_length(p_entries) > (SELECT count(*) FROM lts.registry_entry WHERE session = p_session) THEN
    -- One session at a time, so that entries appear in the order of their numbers. The key is "ltsr" as a number.
    PERFORM pg_advisory_xact_lock(1819571058);
    INSERT INTO lts.registry_entry (session, key, list, data)
    SELECT p_session, w.key, w.list, w.data FROM jsonb_to_recordset(p_entries) AS w (key int, list text, data text)
    WHERE NOT EXISTS (SELECT 1 FROM lts.registry_entry e WHERE e.session = p_session AND e.key = w.key) ORDER BY w.key;
  END IF;

  SELECT
    (SELECT coalesce(jsonb_agg(e ORDER BY e.sequence), '[]') FROM lts.registry_entry e),
    (SELECT coalesce(jsonb_agg(jsonb_build_object('path', v.key, 'version', coalesce(d.version, 0), 'data', encode(d.data, 'base64'))), '[]')
     FROM jsonb_each_text(p_versions) v LEFT JOIN lts.registry_document d ON d.path = v.key WHERE coalesce(d.version, 0) <> v.value::bigint)
  INTO entries, documents;
  RETURN NEXT;
END $$;
