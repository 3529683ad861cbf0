import { partsWaitPrefix } from '../../../shared/workflow/journal.js';
import type { RunParts } from '../parts/run-parts.js';
import type { DecodedJob } from '../run/decoded-job.js';
import type { JobContext } from '../run/job-context.js';
import type { PartResult, RunAborted } from '../run/runner.js';
import type { DurableAttempt } from './durable-attempt.js';
import type { DurableContext } from './types.js';

/**
 * Each attempt adds the parts again, which finds the stored ones. A wait is a step, so a replay sees no later part.
 *
 * An interruption would end an at-most-once run as LOST. If the run only waits, it sleeps instead: a sleep begins when the
 * parts have ended, and another worker can wait for that (`run/kept-ending.ts`).
 */
export function durableParts(
  context: JobContext,
  attempt: DurableAttempt,
  step: DurableContext['step'],
): Pick<DurableContext, 'addParts' | 'waitForParts'> {
  let waits = 0;
  let openWaits = 0;
  /** Whether a replay would read an iterable again, which may be code with effects. */
  let readsSource = false;
  const partsOf = (): RunParts => Object.assign(context.parts, { isDurable: true });
  const count = async (): Promise<{ parts: number; failed: number }> => {
    openWaits++;
    try {
      const { failed } = await partsOf().wait();
      let parts = 0;
      for await (const _part of partsOf().list([])) parts++;
      return { parts, failed };
    } finally {
      openWaits--;
    }
  };
  const handOver = (): void => {
    const { why } = context.signal.reason as RunAborted;
    if ((why !== 'shutdown' && why !== 'lost') || openWaits === 0 || readsSource) return;
    // The replay gets the failures of the parts, so they must not fail the sleep.
    if (attempt.sleepAt(openWaits, 'goes on after its parts')) partsOf().inherit(Number.MAX_SAFE_INTEGER);
  };
  if ((context.job as DecodedJob).fields.on_worker_loss === 'ON_WORKER_LOSS_FAIL')
    context.signal.addEventListener('abort', handOver);
  async function* firstResults(parts: number): AsyncIterable<PartResult> {
    const seen = partsOf().seenFailures;
    const results = (await attempt.hold(partsOf().wait())).results()[Symbol.asyncIterator]();
    partsOf().inherit(seen);
    for (let left = parts; left > 0; left--) {
      const next = await attempt.hold(results.next());
      if (next.done) return;
      yield next.value;
    }
  }
  return {
    addParts: (parts) => {
      if (attempt.isInStep) return partsOf().add(parts);
      readsSource ||= !Array.isArray(parts);
      return attempt.hold(partsOf().add(parts));
    },
    waitForParts: async () => {
      if (attempt.isInStep) return partsOf().wait();
      const { parts, failed } = await step(`${partsWaitPrefix}${++waits}`, count);
      partsOf().inherit(failed);
      return { failed, results: () => firstResults(parts) };
    },
  };
}
