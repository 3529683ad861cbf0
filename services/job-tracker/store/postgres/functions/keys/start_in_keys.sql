-- Notes the keys of runs that have started at these times, and spends their starts where a rate applies.
CREATE FUNCTION own.start_in_keys(p_notes text[], p_ats bigint[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM own.note_keys(p_notes);
  -- The same as spending them one by one, as afterStart of common/key-turn.ts does.
  INSERT INTO lts.limit_key (group_id, name, part, full_at)
  SELECT s.group_id, s.name, s.part, greatest(k.full_at + cardinality(s.ats) * (1000 / k.rate),
    (SELECT max(s.ats[n] + (cardinality(s.ats) - n + 1) * (1000 / k.rate)) FROM generate_subscripts(s.ats, 1) n))
  FROM (
    SELECT split_part(note, '#', 1)::int AS part, split_part(note, '#', 2)::int AS group_id, split_part(note, '#', 3) AS name, array_agg(at) AS ats
    FROM (SELECT note COLLATE "C" AS note, at FROM unnest(p_notes, p_ats) u (note, at)) u GROUP BY note
  ) s, own.key_limits(s.group_id, s.name) k
  WHERE k.rate IS NOT NULL
  ON CONFLICT (group_id, name) DO UPDATE SET full_at = excluded.full_at;
END $$;
