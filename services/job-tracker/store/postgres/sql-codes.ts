import { ignoredCode, leftCodes, outcomeCodes, outlivesScheduleCode, stateCodes } from '../common/codes.js';
import { parkedUntil, signalResults } from '../run-state-store.js';
import { type Alter, type AlterOutcome, pastPeriodsMs } from '../schedule-store.js';
import type { Placement } from '../transitions.js';

/** Placements by their code in the result of a commit. */
export const placements = [
  'blocked',
  'waiting',
  'ready',
  'started',
  'heldByKey',
] as const satisfies readonly Placement[];

/** Results of an `alter` by their code. */
export const alterResults = [
  'unknown',
  'done',
  'unchanged',
  'stale',
  'many',
] as const satisfies readonly AlterOutcome['result'][];

export const changeCodes: Record<Alter['change'], number> = { suspend: 1, resume: 2, next: 3, delete: 4 };

/** Names for the numbers in SQL. The files of functions/ write them as `${NAME}`. Released trackers rely on the values. */
export const sqlCodes = {
  ...stateCodes,
  /** `live.state` of a run that waits behind the current run of its task. */
  BLOCKED: 0,
  IGNORED: ignoredCode,
  /** In place of a final state: none is given, or the run has not ended. */
  NO_STATE: 0,
  OUTLIVES_SCHEDULE: outlivesScheduleCode,
  HELD_BY_KEY: placements.indexOf('heldByKey'),
  PARKED_UNTIL: parkedUntil,
  PAST_PERIODS_MS: pastPeriodsMs,
  OUTCOME_LOST: outcomeCodes.LOST,
  OUTCOME_SLEEPS: outcomeCodes.SLEEPS,

  // `instance.answer`: the first answer to an id. Only rows below ANSWER_DUPLICATE are runs.
  ANSWER_ACCEPTED: 0,
  ANSWER_REPLACED: 1,
  ANSWER_DUPLICATE: 2,
  ANSWER_SCHEDULE_ACCEPTED: 3,
  ANSWER_SCHEDULE_REPLACED: 4,

  // Flags of an admit.
  CLIENT_MADE_ID: 1,
  REPLACES: 4,
  FROM_FAILSTORE: 8,
  IGNORES: 16,
  SAME_TYPE_ONLY: 32,

  // The bits of a number that carries the cause of an end above them; see `lts.cause_in`.
  BELOW_CAUSE: 255,

  // Flags of a hand-out.
  WANTS_JOB: 1,
  REASSIGNS: 2,

  // `schedule.state`.
  SCHEDULE_ACTIVE: 1,
  SCHEDULE_SUSPENDED: 2,

  CHANGE_SUSPEND: changeCodes.suspend,
  CHANGE_RESUME: changeCodes.resume,
  CHANGE_NEXT: changeCodes.next,
  CHANGE_DELETE: changeCodes.delete,
  BY_SUSPEND: leftCodes.suspend,
  BY_DELETE: leftCodes.delete,
  BY_CANCEL: leftCodes.cancel,
  ALTER_DONE: alterResults.indexOf('done'),
  ALTER_UNCHANGED: alterResults.indexOf('unchanged'),
  ALTER_STALE: alterResults.indexOf('stale'),
  ALTER_TOO_MANY_RUNS: alterResults.indexOf('many'),
  SIGNAL_STORED: signalResults.indexOf('stored'),
  SIGNAL_WOKE: signalResults.indexOf('woke'),
  SIGNAL_KNOWN: signalResults.indexOf('known'),
  SIGNAL_FULL: signalResults.indexOf('full'),
} as const;

/** Replaces each `${NAME}` by its number. Throws for an unknown name. */
export function fillCodes(sql: string, file: string): string {
  return sql.replaceAll(/\$\{([^}]*)\}/g, (_placeholder, name: string) => {
    if (!Object.hasOwn(sqlCodes, name)) throw new Error(`${file} uses the unknown code ${name}`);
    return String(sqlCodes[name as keyof typeof sqlCodes]);
  });
}
