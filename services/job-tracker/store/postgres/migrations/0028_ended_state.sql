-- The state of a run stays after its end; see run-state-store.ts. unseen is a list of names of signals.
-- Additive: only functions write these columns.

ALTER TABLE lts.live ADD COLUMN unseen jsonb;

ALTER TABLE lts.ended
  ADD COLUMN unseen jsonb,
  ADD COLUMN signals jsonb,
  ADD COLUMN checkpoint text;
