-- Drops the functions and types that releases before 0.25.0 have left. Since then, each release has a set of its own.
DO $$
DECLARE
  signatures text;
BEGIN
  SELECT string_agg(oid::regprocedure::text, ', ') INTO signatures FROM pg_proc
  WHERE pronamespace = 'lts'::regnamespace AND proname = ANY ('{
    add_requests, admit_beside, admit_free, admit_row, advance, alone_row, alter_schedule, append_logs, apply_alone, apply_round,
    cancel, cancel_task, cancel_waiting, cause_in, check_epochs, check_known, chosen_groups, client_ids, commit, copy_journal,
    due_feedback, end_above, end_left, end_of_time, end_owner, end_row, end_run, ends_of, enough_from, enroll, enroll_beside,
    find_runs, finish, fire, forget_before, forget_blocks, forgettable_ids, give_turns, go_on, group_ids, hand_out, hand_row,
    has_more_runs, has_runs, held_by_key, hold_keyed, hurry, instance_rows, instances_of, is_chosen, is_erased, is_settled,
    is_spared, is_suspended, keep_id, keep_schedule, key_limits, key_note, key_of, key_phase, key_runs, last_block_on, late,
    let_go_on, live_among, make_partitions, meets_schedule, new_series, next_due, next_ready, note_arrivals, note_backend,
    note_block, note_chapter, note_keys, noted_keys, noted_runs_of, noted_tasks, notes_index, on_workers, outcome, outcome_kind,
    placement, promote, ready_rows, release, release_held, retire, run_in, running_of, runs_from, runs_of, save, save_journal,
    see, send_message, set_key_limits, signal, start_in_keys, stop_runs, take, take_at, take_feedback, task_hash, undo_ahead,
    wake_parked, with_interval, worker_ids
  }'::name[]);
  IF signatures IS NOT NULL THEN EXECUTE 'DROP FUNCTION ' || signatures; END IF;
END $$;
DROP TYPE lts.outcome, lts.enrolling;
