-- A key starts nothing before this time; see Rest in key-store.ts.
ALTER TABLE limit_key ADD COLUMN rests_until INTEGER;

-- See GroupLimits.burstMs.
ALTER TABLE node_group ADD COLUMN burst_ms INTEGER;
