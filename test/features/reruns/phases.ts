/** Tools for runners that add their parts in phases. */
import type { EndedParts, NewPart, RunnerContext } from '../../../services/task-tracker/index.js';
import { Payouts, type RunnersOf } from '../../harness/played/payouts.js';
import type { Stage } from '../../harness/played/stage.js';

export const pay = (name: string): NewPart => ({ name, type: 'pay', payload: name });

export async function namesIn({ results }: EndedParts): Promise<string[]> {
  const names: string[] = [];
  for await (const { name } of results()) names.push(name);
  return names.toSorted();
}

/** Adds a part of the type `usage` for each customer, and returns the names that the next wait reports. */
export async function measured({ addParts, waitForParts }: RunnerContext, customers = ['a', 'b']): Promise<string[]> {
  await addParts(customers.map((name) => ({ name, type: 'usage' })));
  return namesIn(await waitForParts());
}

export async function started(runners: ReturnType<RunnersOf>): Promise<Payouts> {
  const bank = await Payouts.start(() => ({ usage: () => 'measured', ...runners }));
  await bank.startWorker();
  return bank;
}

/** Starts a worker, and returns a function that applies the faults of nodes. Runners apply the other faults themselves. */
export async function startFaultyWorker(
  stage: Stage,
  optionsOf: Parameters<Stage['startWorker']>[1],
): Promise<(fault: string) => Promise<void>> {
  let worker = await stage.startWorker('a', optionsOf);
  return async (fault) => {
    if (fault === 'abort' || fault === 'kill') {
      await stage[fault](worker);
      worker = await stage.startWorker('a', optionsOf);
    } else if (fault === 'tracker') await stage.restartTracker();
  };
}

export function failOnce({ attempt }: RunnerContext): void {
  if (attempt === 1) throw new Error('the database is down');
}
