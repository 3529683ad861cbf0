-- Whether a run survives a change of its schedule: a suspension does not end manual runs, #task#m<id>, nor those
-- that sleep or are handed over.
CREATE FUNCTION own.is_spared(p_task text, p_key text, p_by int, p_goes_on boolean) RETURNS boolean LANGUAGE sql IMMUTABLE AS
$$ SELECT $3 = ${BY_SUSPEND} AND ($4 IS TRUE OR substr($2, length($1) + 3, 1) = 'm') $$;
