import { appendFileSync, existsSync } from 'node:fs';
import type { RunnerContext, Runners } from '../../../services/task-tracker/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { runners as witnessed } from '../../harness/cluster/witness-runners.ts';

async function opened(gate: string, signal: AbortSignal): Promise<void> {
  while (!existsSync(gate)) await systemClock.sleep(20, signal);
}

export const runners: Runners = {
  ...(witnessed as Exclude<Runners, CallableFunction>),
  /** Waits for the file in its payload, also when it is asked to stop. Its result names its task and its fencing token. */
  stubborn: async ({ job, fencingToken }: RunnerContext) => {
    await opened(job.text(), new AbortController().signal);
    return `${job.taskId} ${fencingToken}`;
  },
  /** Adds three parts once the file in its payload exists, and appends their number of results to that file. */
  sum: async ({ job, signal, runParts }: RunnerContext) => {
    await opened(job.text(), signal);
    let succeeded = 0;
    for await (const part of (
      await runParts(
        'parts',
        [1, 2, 3].map((n) => ({ name: String(n), type: 'stubborn', payload: job.extParams['partsGate'] ?? '' })),
      )
    ).results())
      if (part.succeeded) succeeded++;
    appendFileSync(job.text(), `${succeeded}\n`);
  },
};
