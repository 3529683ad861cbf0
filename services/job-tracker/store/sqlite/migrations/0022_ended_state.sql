-- The state of a run stays after its end; see run-state-store.ts. unseen is a JSON list of names of signals.
ALTER TABLE run_state ADD COLUMN unseen TEXT;

ALTER TABLE ended ADD COLUMN unseen TEXT;
ALTER TABLE ended ADD COLUMN signals TEXT;
ALTER TABLE ended ADD COLUMN checkpoint TEXT;
