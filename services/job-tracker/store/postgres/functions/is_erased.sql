-- Whether a policy is that of an erased run; see common/policy-text.ts.
CREATE FUNCTION own.is_erased(p_policy text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
  SELECT coalesce(strpos(p_policy, '{"erased":true}') > 0, false)
$$;
