-- Applies a transition that runs alone. p_texts has two texts for each row.
CREATE OR REPLACE FUNCTION lts.apply_alone(p_row int, p_alone bigint[], p_texts text[], p_group_ids int[], p_owed bigint) RETURNS SETOF lts.outcome LANGUAGE plpgsql AS $$
DECLARE
  o CONSTANT int := (p_row - 1) * 6;
  v_ord CONSTANT bigint := p_alone[o + 1];
  v_part CONSTANT int := p_alone[o + 3];
  v_group CONSTANT int := p_group_ids[p_alone[o + 4]];
  v_text CONSTANT text := p_texts[2 * p_row - 1];
  v_more CONSTANT text := p_texts[2 * p_row];
  v_owed CONSTANT bigint := currval('lts.commits') * 8192 + 2 * v_ord;
BEGIN
  CASE p_alone[o + 2]
    WHEN 1 THEN
      RETURN QUERY SELECT * FROM lts.cancel(v_ord, v_part, v_group, v_text::uuid, NULL, p_alone[o + 5], v_owed, p_alone[o + 6]::int, v_more);
    WHEN 2 THEN
      IF p_alone[o + 6] = 0 THEN
        RETURN QUERY SELECT * FROM lts.cancel(v_ord, v_part, v_group, NULL, v_text, p_alone[o + 5], v_owed, 0, NULL);
      ELSE
        RETURN QUERY SELECT * FROM lts.cancel_task(v_ord, v_part, v_group, v_text, p_alone[o + 5], v_owed, p_alone[o + 6]::int, v_more = 'halted');
      END IF;
    WHEN 3 THEN
      RETURN QUERY SELECT * FROM lts.promote(v_ord, v_part, p_alone[o + 5], p_alone[o + 6]::int);
    WHEN 4 THEN
      -- Trackers of releases before 0.9 name no group.
      IF p_alone[o + 4] = 0 OR EXISTS (SELECT 1 FROM lts.instance WHERE id = v_text::uuid AND group_id = v_group) THEN
        RETURN QUERY SELECT * FROM lts.late(v_ord, v_part, v_text::uuid, p_alone[o + 5]::int, p_alone[o + 6]::smallint, v_more);
      END IF;
    WHEN 5 THEN
      UPDATE lts.node_group SET backlog = (v_text::json ->> 'backlog')::bigint, max_running = (v_text::json ->> 'maxRunning')::bigint,
        starts_per_second = (v_text::json ->> 'startsPerSecond')::double precision
      WHERE group_id = v_group;
    WHEN 6 THEN
      RETURN QUERY SELECT * FROM lts.enroll(v_text, v_more, p_group_ids);
    WHEN 7 THEN
      RETURN QUERY SELECT * FROM lts.fire(v_text, v_more, p_alone[o + 5], p_alone[o + 6]::int);
    WHEN 8 THEN
      RETURN QUERY SELECT * FROM lts.alter_schedule(v_ord, v_part, v_group, v_text, p_alone[o + 6]::int, (v_more::json ->> 'next')::bigint,
        (v_more::json ->> 'version')::bigint, p_alone[o + 5], (v_more::json ->> 'most')::int, (v_more::json ->> 'halted')::boolean);
    WHEN 9 THEN
      RETURN QUERY SELECT * FROM lts.release_held(v_ord, v_part, p_alone[o + 5]);
    WHEN 10 THEN
      RETURN QUERY SELECT * FROM lts.end_left(v_ord, v_part, v_group, v_text, p_alone[o + 6]::int, p_alone[o + 5], v_more::int);
  END CASE;
END $$;
