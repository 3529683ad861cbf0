import { partsWaitPrefix } from '../../../shared/workflow/journal.js';
import type { RunParts } from '../parts/run-parts.js';
import type { JobContext } from '../run/job-context.js';
import type { PartResult } from '../run/runner.js';
import type { DurableAttempt } from './durable-attempt.js';
import type { DurableContext } from './types.js';

/** Each attempt adds the parts again, which finds the stored ones. A wait is a step, so a replay sees no later part. */
export function durableParts(
  context: JobContext,
  attempt: DurableAttempt,
  step: DurableContext['step'],
): Pick<DurableContext, 'addParts' | 'waitForParts'> {
  let waits = 0;
  const partsOf = (): RunParts => Object.assign(context.parts, { isDurable: true });
  const count = async (): Promise<{ parts: number; failed: number }> => {
    const { failed } = await partsOf().wait();
    let parts = 0;
    for await (const _part of partsOf().list([])) parts++;
    return { parts, failed };
  };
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
    addParts: (parts) => (attempt.isInStep ? partsOf().add(parts) : attempt.addParts(() => partsOf().add(parts))),
    waitForParts: async () => {
      if (attempt.isInStep) return attempt.waitInStep(partsOf().wait());
      // It only reads, so it is tried again even in a run that works at most once.
      const { parts, failed } = await step(`${partsWaitPrefix}${++waits}`, count, { retries: 3 });
      partsOf().inherit(failed);
      return { failed, results: () => firstResults(parts) };
    },
  };
}
