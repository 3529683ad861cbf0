-- Records the request ids of the submissions that this commit has stored. The hash of the job tells such a submission
-- from another one that had its id before. A key that is in use fails the commit, which the client then splits.
CREATE FUNCTION own.add_requests(p_requests jsonb) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO lts.request (key, id, kept_from, content, answer, related_id, type)
  SELECT r.key, r.id, r.at, r.content, s.answer, s.related_id, s.type
  FROM jsonb_to_recordset(p_requests) r (key uuid, id uuid, at bigint, content int, job_hash text), LATERAL (
    SELECT answer, related_id, type, job FROM lts.instance WHERE id = r.id
    UNION ALL
    SELECT CASE WHEN related_id IS NULL THEN ${ANSWER_SCHEDULE_ACCEPTED} ELSE ${ANSWER_SCHEDULE_REPLACED} END, related_id, type, job FROM lts.schedule WHERE id = r.id
    LIMIT 1) s
  WHERE sha256(s.job) = decode(r.job_hash, 'hex');
END $$;
