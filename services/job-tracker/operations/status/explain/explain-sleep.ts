import { readGivenFields } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { Wait } from '../../../../../shared/grpc/generated/lts/v1/Wait.ts';
import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import { builtInTypes } from '../../../../../shared/job/built-in-jobs.ts';
import { roughDuration } from '../../../../../shared/time/duration.ts';
import { isInBackoff, type JournalEntry, readJournal } from '../../../../../shared/workflow/journal.ts';
import type { InstanceRow } from '../../../store/status-store.ts';
import { shellWord } from '../../../../../shared/text/shell-word.ts';

/** Explains a waiting run that sleeps or is a wait. Undefined for other runs. */
export function explainSleep(
  { id, type, job, isAsleep, inBackoff, runState, waitsFor, dueAt: until }: InstanceRow,
  now: number,
): WaitCause | undefined {
  const left = roughDuration(Math.max(until - now, 0));
  if (waitsFor === 'resume')
    return { reason: 'WAIT_REASON_SLEEPS', message: 'it sleeps until its schedule is resumed' };
  if (isAsleep) {
    const entries = readJournal(runState?.checkpoint)?.entries.filter((entry) => entry.until !== undefined);
    const failed = inBackoff && entries?.filter(isInBackoff).toSorted((a, b) => Number(a.until) - Number(b.until))[0];
    if (failed)
      return {
        reason: 'WAIT_REASON_RETRY_BACKOFF',
        message: `step ${failed.name} has failed, and its next try is due in ${roughDuration(Math.max(Number(failed.until) - now, 0))}`,
        until,
      };
    return { reason: 'WAIT_REASON_SLEEPS', message: `it sleeps for another ${left}${earlyEnd(entries)}`, until };
  }
  const wait = type === builtInTypes.wait && job ? readGivenFields(job).wait : undefined;
  if (!wait) return undefined;
  const reason = wait.approval ? 'WAIT_REASON_APPROVAL' : 'WAIT_REASON_SLEEPS';
  if (!wait.approval && !wait.signal) return { reason, message: `it pauses for another ${left}`, until };
  return { reason, message: `for at most another ${left}, it ${waitText(id, wait)}`, until };
}

/**
 * Says what ends a sleep before its time. Any signal wakes a job that is not durable.
 *
 * @param entries the sleeps and waits of a durable run
 */
function earlyEnd(entries: readonly JournalEntry[] | undefined): string {
  const kinds = entries
    ?.filter(({ signals }) => signals?.length)
    .map(({ receives }) => (receives ? 'message' : 'signal'));
  const named = [...new Set(kinds ?? ['signal'])].join(' or ');
  return named && `, or until a ${named} comes`;
}

/** Says what a wait for a signal or an approval needs, with the command. */
export function waitText(id: string, { approval, signal }: Wait): string {
  return approval
    ? `waits for an approval: lts step approve (or reject) ${id}`
    : `waits for the signal ${signal}: lts job signal ${id} ${shellWord(signal ?? '')}`;
}
