-- Follows ready runs that have started at these times. Spends their starts where a rate applies, and notes the keys that need
-- a turn by needsTurnAfterStart of common/key-turn.ts.
CREATE FUNCTION own.start_in_keys(p_notes text[], p_ats bigint[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  v_noted text[];
  v_has_rate boolean;
BEGIN
  SELECT array_agg(n.note), bool_or(k.rate IS NOT NULL) INTO v_noted, v_has_rate
  FROM (SELECT DISTINCT note COLLATE "C" AS note FROM unnest(p_notes) note) n, own.key_limits(split_part(n.note, '#', 2)::int, split_part(n.note, '#', 3)) k
  WHERE k.rate IS NOT NULL OR (NOT k.in_order AND coalesce(k.max_running > 32, true));
  IF v_noted IS NOT NULL THEN
    PERFORM own.note_keys(v_noted);
  END IF;
  IF v_has_rate IS NOT TRUE THEN
    RETURN;
  END IF;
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
