-- Like own.take, with the time of the store's clock.
CREATE FUNCTION own.take_at(p_parts int[], p_node text, p_incarnation text, p_pid int, p_at bigint) RETURNS TABLE (part int, epoch bigint) LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
  v_ahead CONSTANT int[] := ARRAY(SELECT o.part FROM lts.ownership o WHERE o.part = ANY (p_parts) AND o.taken_at > p_at);
BEGIN
  RETURN QUERY SELECT t.part, t.epoch FROM own.take(p_parts, p_node, p_incarnation, p_pid, p_at) t;
  PERFORM own.undo_ahead(v_part, p_at) FROM unnest(v_ahead) v_part;
END $$;
