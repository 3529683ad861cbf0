-- Returns the numbers of the node groups that a filter selects.
CREATE FUNCTION own.chosen_groups(p_choice text) RETURNS int[] LANGUAGE plpgsql STABLE AS $$
BEGIN
  IF p_choice ~ '[,*]' THEN
    RETURN ARRAY(SELECT group_id FROM lts.node_group WHERE own.is_chosen(name, p_choice));
  END IF;
  RETURN ARRAY(SELECT group_id FROM lts.node_group WHERE name = p_choice);
END $$;
