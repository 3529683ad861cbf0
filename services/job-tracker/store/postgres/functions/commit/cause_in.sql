-- Returns the cause of an end from the number that carries it above its lowest byte: the flag `truncated` of an attempt's end, or the state
-- of a cancel. Trackers before 0.24.0 send none, with the same arguments.
CREATE FUNCTION own.cause_in(p_number bigint) RETURNS smallint LANGUAGE sql IMMUTABLE AS $$
  SELECT nullif(p_number >> 8, 0)::smallint
$$;
