/*
 * `runParts` in a durable run. Outside of steps, its wait is a step: so other branches go on meanwhile, races end as they did
 * the first time, and a retry knows which steps have followed failed parts. The results always come from the JobTracker.
 */
import { batchWaitPrefix } from '../../../shared/workflow/journal.ts';
import type { JobContext } from '../run/job-context.ts';
import type { EndedParts } from '../run/runner.ts';
import type { DurableAttempt } from './durable-attempt.ts';
import type { DurableContext } from './types.ts';

export function durableBatches(
  context: JobContext,
  attempt: DurableAttempt,
  step: DurableContext['step'],
): DurableContext['runParts'] {
  const calls = new Map<string, number>();
  return async (name, parts, options) => {
    const { batches } = context.parts;
    const { unreadInStep } = attempt;
    if (unreadInStep) return batches.run(name, parts, options, unreadInStep);
    const count = (calls.get(name) ?? 0) + 1;
    calls.set(name, count);
    // Without quotes, the batch `mails (2)` would pass for the second call of `mails`.
    const entry =
      batchWaitPrefix + (/["(]/.test(name) ? JSON.stringify(name) : name) + (count > 1 ? ` (${count})` : '');
    let given!: ReturnType<typeof batches.give>;
    // The other branches stand still only until `max_parallel` makes the further parts wait.
    const giveUntilFull = (): Promise<unknown> =>
      new Promise((resolve, reject) => {
        given = batches.give(name, parts, options, () => resolve(undefined));
        given.then(resolve, reject);
      });
    await attempt.addParts(giveUntilFull, entry);
    const areAllGiven = given.then(
      () => true,
      () => false,
    );
    let ended: EndedParts | undefined;
    let summary: EndedParts | undefined;
    const wait = async (): Promise<{ failed: number }> => {
      // An error of the parts' source is none of this step, and must not stay in the journal. It is thrown below.
      if (!(await areAllGiven)) return { failed: 0 };
      ended ??= await batches.wait(name, (page) => attempt.hold(page));
      summary ??= attempt.unread.watch(name, ended);
      attempt.noteWait(name);
      return { failed: ended.failed };
    };
    // It repeats no work, so it is tried again even in a run that works at most once.
    const stored = await step(entry, wait, { retries: 3 });
    const invalid = await attempt.hold(given);
    // A replay may have given further parts.
    if ((await attempt.hold(wait())).failed > 0 && stored.failed === 0) await step(`${entry} (later)`, wait);
    if (invalid) throw invalid;
    return summary as EndedParts;
  };
}
