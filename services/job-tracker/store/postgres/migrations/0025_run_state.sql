-- Checkpoints, signals and sleep; see run-state-store.ts. NULL means false or none, so other runs take no more space.
-- Additive: trackers of the former release store no state.

ALTER TABLE lts.live
  ADD COLUMN is_asleep boolean,
  ADD COLUMN has_unseen boolean,
  -- Number of the last save of the current attempt.
  ADD COLUMN last_save bigint,
  ADD COLUMN signals jsonb,
  ADD COLUMN checkpoint text;
