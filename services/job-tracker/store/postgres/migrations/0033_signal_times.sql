-- Additive. The arrival time of each signal.
ALTER TABLE lts.live ADD COLUMN signal_times jsonb;

-- Their arguments change. No release calls these forms.
DROP FUNCTION IF EXISTS lts.instances_of(uuid[]);
DROP FUNCTION IF EXISTS lts.mark_write(uuid, bigint, bigint, boolean);
DROP FUNCTION IF EXISTS lts.probe(uuid, bigint, bigint, boolean, bigint);
