import { isEmptyValue } from '../grpc/empty-value.ts';
import type { Wait } from '../grpc/generated/lts/v1/Wait.ts';
import { type FieldCheck, flag, message, milliseconds, refuse, text } from './field-checks.ts';
import type { AnyJob } from './job-field.ts';
import { decisionSignal, maxSleepMs, signalNameCheck } from './run-state.ts';

/*
 * A wait is stored with its deadline as due time, so it costs nothing meanwhile. The store takes its signal only before
 * that time, and then makes it due. So its runner needs no clock: it has the signal, or the deadline has passed.
 */

/** The check of a wait, each member by itself. */
export const waitCheck: FieldCheck = message({
  timeout: milliseconds,
  signal: signalNameCheck(true),
  approval: flag,
  text: text(4_000),
  succeed_on_timeout: flag,
});

/** Fields that would move the deadline of a wait, or repeat it without one. */
const refusedFields = [
  'trigger_time',
  'start_within',
  'max_debounce',
  'limit_key',
  'max_retry_times',
  'execution_timeout',
  'sharding',
  'cron_expression',
  'repeat_interval',
] as const;

/** Refuses a wait that contradicts itself or its job. */
export function checkWait(job: AnyJob): void {
  const { wait } = job;
  if (!wait) return;
  if (wait.signal && wait.approval) refuse('wait.signal', wait.signal, 'the job waits for an approval; give only one');
  if (awaitedSignal(wait) === undefined && !wait.timeout)
    refuse('wait', wait, 'give timeout for a pause, or signal, or approval');
  for (const name of refusedFields)
    if (!isEmptyValue(job[name]))
      refuse(
        name,
        job[name],
        'a wait has only wait.timeout; make it a step, and give this to other steps or the workflow',
      );
}

/** The name of the signal that ends a wait. Undefined for a pause. */
export function awaitedSignal({ signal, approval }: Wait): string | undefined {
  return approval ? decisionSignal : signal || undefined;
}

/** The time from the acceptance of a job to the deadline of its wait. 0 for other jobs. */
export function waitMsOf({ wait }: AnyJob): number {
  return wait ? Number(wait.timeout) || maxSleepMs : 0;
}
