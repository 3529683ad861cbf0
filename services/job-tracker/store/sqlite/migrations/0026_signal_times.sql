-- A JSON object with the arrival time of each signal.
ALTER TABLE run_state ADD COLUMN signal_times TEXT;
