/** Short jobs in a group of their own. Its workers hold some of them ahead whenever something disturbs the application. */
import type { Runner } from '../../services/task-tracker/index.ts';
import type { Host, Stage } from '../harness/played/stage.ts';
import type { Entry, Ledger } from './ledger.ts';

export const shortGroup = 'short';
export const shortSlots = 2;
const [jobsPerBurst, jobMs, rounds] = [40, 5, 8];

export class ShortJobs {
  readonly #stage: Stage;
  readonly #ledger: Ledger;
  #bursts = 0;

  constructor(stage: Stage, ledger: Ledger) {
    this.#stage = stage;
    this.#ledger = ledger;
  }

  runner(host: Host): Runner {
    let running = 0;
    return async ({ job: { taskId } }) => {
      if (++running > shortSlots) this.#ledger.write('short', taskId, 'had no slot');
      const isAlive = await host.spend(jobMs);
      running--;
      if (!isAlive) throw new Error('killed');
      this.#ledger.write('short', taskId, 'done');
    };
  }

  /** Submits a burst, lets it run until tasks wait on the worker, and cancels one of those. */
  async burst(): Promise<void> {
    const stage = this.#stage;
    const names = Array.from({ length: jobsPerBurst }, (_, at) => `short-${this.#bursts}-${at}`);
    this.#bursts++;
    await stage.during(Promise.all(names.map((task_id) => stage.client.submit({ task_id, node_group: shortGroup }))));
    await stage.advance(rounds * jobMs);
    const { instances } = await stage.during(stage.client.list({ node_group: shortGroup, states: ['EXECUTING'] }));
    const executing = new Set(instances.map(({ job }) => job?.task_id));
    const [cancelled] = names
      .filter((name) => executing.has(name))
      .slice(shortSlots)
      .slice(-1);
    for (const name of names) this.#ledger.write('short', name, name === cancelled ? 'cancelled' : 'submitted');
    if (cancelled !== undefined)
      await stage.during(stage.client.cancel({ task_id: cancelled, node_group: shortGroup }));
  }
}

/** Checks that each short job has its effect once, within the slots, and a cancelled one that had not begun has none. */
export function* shortViolations(entries: readonly Entry[]): Generator<string> {
  const short = entries.filter(({ kind }) => kind === 'short');
  for (const [name, own] of Map.groupBy(short, ({ subject }) => subject)) {
    const story = own
      .map(({ detail }) => detail)
      .toSorted()
      .join();
    if (story !== 'done,submitted' && story !== 'cancelled') yield `short job: ${name} was ${story}`;
  }
}
