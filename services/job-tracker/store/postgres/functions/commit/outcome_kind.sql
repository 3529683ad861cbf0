-- Returns the code of a kind of outcome: its position in this list. Released trackers read the codes, so new kinds go at
-- the end. The planner folds each call into a constant.
CREATE FUNCTION own.outcome_kind(p_name text) RETURNS int LANGUAGE sql IMMUTABLE AS $$
  SELECT array_position(ARRAY[
    'admitted', -- numbers: ords, then seqs
    'handedOut', -- numbers: ords
    'ended', -- numbers: ords, then client ids
    'clientName', -- ord: a client id; name
    'job', -- job
    'ready', -- numbers: seq, priority, due_at, attempts, retry_times, lost_times, scheduled time
    'waiting', -- numbers: due_at; of a run that its key holds also seq and whether it was ready, with id and name (its group)
    'admittedBeside', -- numbers: seq, placement
    'replaced', -- numbers: seq, placement, seq and placement of the replaced run, and the due time if it became earlier
    'duplicate', -- id: the existing run or schedule; name: its type, if the job is refused for that
    'repeated', -- numbers: the first answer; job: the stored one, if its bytes differ
    'cancelled', -- numbers: seq, placement, attempts; name: the client
    'cancelling', -- numbers: seq, attempt
    'alreadyEnded', -- id
    'nextDue', -- numbers: due_at
    'lateKnown',
    'scheduleStopped', -- numbers: ords of ends that were refused because their schedule is deleted or suspended
    'enrolled', -- numbers: sched, version; after a replacement also the last time, with id and name (its times that ran)
    'fired', -- numbers: ords
    'runsMade', -- numbers: ords, then seqs, then placements
    'firedBefore', -- numbers: ords
    'altered', -- numbers: result (1 done, 2 unchanged, 3 stale, 4 too many runs), sched, version
    'scheduleCancelled', -- id
    'runsLeft',
    'tooManyRuns', -- nothing was cancelled
    'owesFire', -- not enrolled, because the schedule to replace has a due time
    'hurried', -- numbers: seq, the placement that it has left
    'runState', -- name: the checkpoint; policy: the signals
    'saved',
    'signalled', -- numbers: the result; name: the known value
    'messaged' -- numbers: the result
  ], p_name)
$$;
