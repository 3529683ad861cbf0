-- Whether a run survives a change of its schedule: a suspension does not end manual runs, #task#m<id>.
CREATE OR REPLACE FUNCTION lts.is_spared(p_task text, p_key text, p_by int) RETURNS boolean LANGUAGE sql IMMUTABLE AS
$$ SELECT $3 = ${BY_SUSPEND} AND substr($2, length($1) + 3, 1) = 'm' $$;
