-- Additive. The arrival time of each signal.
ALTER TABLE lts.live ADD COLUMN signal_times jsonb;

-- It gets a further argument. No release calls this form.
DROP FUNCTION IF EXISTS lts.instances_of(uuid[]);
