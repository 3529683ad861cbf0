-- The record of the times that have run when a new series begins: like newSeries and setBackTo in ran-record.ts.
CREATE FUNCTION own.new_series(p_ran text, p_created bigint, p_last bigint, p_next text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
  RETURN CASE WHEN p_last IS NULL THEN replace(p_ran, '?', '') || ',' || p_next
    ELSE CASE WHEN p_ran IS NULL THEN p_created || '-' WHEN length(replace(p_ran, '?', '')) > 4000 THEN '0-' ELSE replace(p_ran, '?', '') END
      || p_last || ',' || p_next END;
END $$;
