-- Returns the starts that a key's rate allows now, as planTurn of common/key-turn.ts does, or NULL without a rate. Inlined.
CREATE FUNCTION own.key_tokens(p_burst float8, p_interval_ms float8, p_full_at float8, p_now bigint) RETURNS float8 LANGUAGE sql IMMUTABLE AS
$$ SELECT floor(p_burst - greatest(0, p_full_at - p_now - 0.01) / p_interval_ms) $$;
