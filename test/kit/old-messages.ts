const gap =
  'the retention has deleted the run whose succeeded work it should keep; finish that work by hand, or run all of it again';

/** Messages of failures as releases before 0.24.0 have stored them, each with the cause that it stands for. */
export const oldMessages: readonly (readonly [cause: string, message: string])[] = [
  ['TIMED_OUT', 'timed out after 500 ms'],
  ['TIMED_OUT', 'timed out after 500 ms; worker w did not report'],
  ['COMPLETED_DESPITE_CANCEL', 'covered by a later run; the runner has completed without seeing the cancel: 12'],
  ['OUTCOME_KEPT', `the worker stopped during the wait for the parts; the runner had returned {}\n${gap}`],
  ['HOOK_CUT_OFF', 'a lost or interrupted attempt may have called the hook after, and on_worker_loss is FAIL'],
  ['EARLIER_RUN_DELETED', `LtsError: part 1 was refused: ${gap}`],
  ['EARLIER_RUN_DELETED', `1 of 2 steps failed\ncharge: its end is unknown: ${gap}`],
  ['EARLIER_PARTS_DELETED', `${gap}; half-done parts: a`],
  ['EARLIER_STEP_DELETED', `its end is unknown: ${gap}`],
  ['COMPLETED_WITHOUT_PARTS', 'the runner has completed, but it has left out half-done parts'],
  ['COMPLETED_WITHOUT_DELETED_PARTS', `the runner has completed, but ${gap}; half-done parts: a`],
  ['STEP_JOB_DELETED', 'its end is unknown: group g does not keep its job'],
  ['STEP_RETRIED_ALONE', 'LtsError: part a was refused: its work runs or has run by itself, as 1'],
  ['WAIT_NOT_NEEDED', 'skipped, because no step depends on this wait any more'],
  ['WORKER_AWAY', 'not run, because the worker is away or may not run the job'],
  // Errors of runners.
  ['ORDINARY', 'timed out after 30 s'],
  ['ORDINARY', 'timed out after 300 ms waiting for the bank'],
];
