import { endCauseCode, ignoredCode, leftCodes, outcomeCodes, stateCodes } from '../common/codes.ts';
import { evenBurstMs } from '../group-limits.ts';
import { maxKeyDepth } from '../key-store.ts';
import { parkedUntil } from '../run-state-store.ts';
import { pastPeriodsMs } from '../schedule-store.ts';

/** Names for the numbers in SQL. The files of functions/ write them as `${NAME}`. Stores hold these values. */
export const sqlCodes = {
  ...stateCodes,
  /** `live.state` of a run that waits behind the current run of its task. */
  BLOCKED: 0,
  IGNORED: ignoredCode,
  /** In place of a final state in the index of blocks: the run has not ended. */
  NO_STATE: 0,
  PARKED_UNTIL: parkedUntil,
  EVEN_BURST_MS: evenBurstMs,
  MAX_KEY_DEPTH: maxKeyDepth,
  PAST_PERIODS_MS: pastPeriodsMs,
  CAUSE_STEP_BACKOFF: endCauseCode('END_CAUSE_STEP_BACKOFF'),
  OUTCOME_EXCEPTION: outcomeCodes.EXCEPTION,
  OUTCOME_LATER: outcomeCodes.LATER,
  OUTCOME_LOST: outcomeCodes.LOST,
  OUTCOME_SLEEPS: outcomeCodes.SLEEPS,

  // `instance.answer`: the first answer to an id. Only rows below ANSWER_DUPLICATE are runs.
  ANSWER_ACCEPTED: 0,
  ANSWER_REPLACED: 1,
  ANSWER_DUPLICATE: 2,
  ANSWER_SCHEDULE_ACCEPTED: 3,
  ANSWER_SCHEDULE_REPLACED: 4,

  // `schedule.state`.
  SCHEDULE_ACTIVE: 1,
  SCHEDULE_SUSPENDED: 2,

  BY_SUSPEND: leftCodes.suspend,
  BY_DELETE: leftCodes.delete,
  BY_CANCEL: leftCodes.cancel,
} as const;

/** Replaces each `${NAME}` by its number. Throws for an unknown name. */
export function fillCodes(sql: string, file: string): string {
  return sql.replaceAll(/\$\{([^}]*)\}/g, (_placeholder, name: string) => {
    if (!Object.hasOwn(sqlCodes, name)) throw new Error(`${file} uses the unknown code ${name}`);
    return String(sqlCodes[name as keyof typeof sqlCodes]);
  });
}
