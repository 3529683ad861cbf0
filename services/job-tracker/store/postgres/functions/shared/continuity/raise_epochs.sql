-- Raises all lower epochs to this one. Locks the rows in the same order as commits.
CREATE OR REPLACE FUNCTION lts.raise_epochs(p_epoch bigint) RETURNS void LANGUAGE sql AS $$
  WITH locked AS (SELECT part FROM lts.ownership WHERE epoch < p_epoch ORDER BY part FOR UPDATE)
  UPDATE lts.ownership o SET epoch = p_epoch FROM locked WHERE o.part = locked.part
$$;
