-- The record of the times that have run when a schedule gets another plan: like replacedSeries in ran-record.ts.
CREATE FUNCTION own.with_interval(p_ran text, p_old text, p_new text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
  v_old text;
BEGIN
  IF p_ran IS NULL THEN
    RETURN NULL;
  END IF;
  v_old := substring(p_old FROM '"times":(\{[^}]*\})');
  IF v_old IS NULL OR v_old = substring(p_new FROM '"times":(\{[^}]*\})') OR v_old LIKE '%"fixedDelay":true%' THEN
    RETURN p_ran;
  END IF;
  RETURN regexp_replace(p_ran, '(-\d+)(?=,)', '\1/' ||
    coalesce(substring(v_old FROM '"interval":(\d+),"fixedDelay":false'), 'x' || encode(convert_to(v_old, 'UTF8'), 'hex')), 'g');
END $$;
