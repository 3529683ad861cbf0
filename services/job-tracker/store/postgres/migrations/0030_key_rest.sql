-- Additive: neither column is set while a tracker of the former release is registered.

-- A key starts nothing before this time; see Rest in key-store.ts.
ALTER TABLE lts.limit_key ADD COLUMN rests_until bigint;

-- See GroupLimits.burstMs.
ALTER TABLE lts.node_group ADD COLUMN burst_ms int;

-- It gets further columns. Only functions call it, which are replaced in the same transaction.
DROP FUNCTION IF EXISTS lts.key_limits(int, text);
