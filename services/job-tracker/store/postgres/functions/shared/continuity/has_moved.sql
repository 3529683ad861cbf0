-- Whether two values of lts.lineage() differ in a part that both have. A server may begin or cease to show its timeline.
CREATE OR REPLACE FUNCTION lts.has_moved(p_stored text, p_present text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
  RETURN p_stored <> p_present AND p_stored <> split_part(p_present, '/', 1) AND p_present <> split_part(p_stored, '/', 1);
END $$;
