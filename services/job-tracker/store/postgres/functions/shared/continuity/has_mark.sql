-- Whether the store has the last write that it has confirmed to a process. 0 means that there was none.
CREATE OR REPLACE FUNCTION lts.has_mark(p_writer uuid, p_confirmed bigint, p_next bigint) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  RETURN p_confirmed = 0 OR EXISTS (SELECT FROM lts.write_mark WHERE writer = p_writer AND number >= p_confirmed AND number < p_next);
END $$;
