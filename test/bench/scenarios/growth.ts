import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import type { Transition } from '../../../services/job-tracker/store/transitions.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { admit, alter, enroll, finish, OpenStore } from '../../conformance/store/fixture.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { storeParent } from '../frame/disk.ts';
import { median } from '../frame/statistics.ts';
import { backlogCosts, type BacklogCosts } from '../growth/backlog.ts';
import { combinedQueries } from '../growth/combined-queries.ts';
import { grownPostgres, grownSqlite, indexAll } from '../growth/history.ts';
import { queries } from '../growth/queries.ts';
import type { Options } from '../options.ts';
import { type Report, table } from '../report.ts';
import { decimals, ratio, whole } from './numbers.ts';

/** Number of measurements of each operation and size. */
const times = 15;
/** Number of jobs that one operation runs from submit to end. */
const jobsAtOnce = 500;
/** Time after which all blocks are indexed, even if few of their runs have ended. */
const settledAfterMs = 11_000;
/** Smallest cost that can be distinguished from noise. */
const leastMs = 1;

interface Grown {
  runs: number;
  connect: () => QueueStore;
  open: OpenStore;
}

interface Operation {
  name: string;
  run: (grown: Grown) => Promise<void>;
}

/** Compares the costs of each operation with a history and with one ten times as long. */
export async function growth(options: Options): Promise<Report> {
  const sizes = [options.jobs / 10, options.jobs].map(Math.floor);
  const folder = mkdtempSync(join(storeParent(), 'lts-growth-'));
  const servers = options.store === 'postgres' ? await Promise.all(sizes.map(() => startPostgres())) : [];
  const stores: Grown[] = [];
  try {
    for (const [i, runs] of sizes.entries()) {
      const from = systemClock.monotonic();
      const url = servers[i]?.url;
      const connect = await (url === undefined
        ? grownSqlite(join(folder, `history-${runs}.db`), runs)
        : grownPostgres(url, runs));
      const open = await OpenStore.of(connect());
      await addLiving(open, runs);
      // Before that time, a store does not index live runs.
      await systemClock.sleep(settledAfterMs);
      await indexAll(open.store, runs);
      stores.push({ runs, connect, open });
      const seconds = (systemClock.monotonic() - from) / 1_000;
      process.stderr.write(`${whole(runs)} runs are there after ${whole(seconds)} s\n`);
    }
    const combined = await Promise.all(stores.slice(-1).map(({ open }) => combinedQueries(open.store)));
    const rows: { name: string; ms: number[] }[] = [];
    for (const { name, run } of operations()) {
      const took = stores.map((): number[] => []);
      for (let round = 0; round < times; round++)
        for (const [i, grown] of stores.entries()) {
          const from = systemClock.monotonic();
          await run(grown);
          took[i]?.push(systemClock.monotonic() - from);
        }
      rows.push({ name, ms: took.map(median) });
    }
    return report(options, sizes, [...rows, ...(await backlogs(options, sizes))], combined.flat());
  } finally {
    for (const { open } of stores) await open.store.close();
    for (const server of servers) await server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Measures a tracker with a backlog of a tenth of each size. */
async function backlogs({ store }: Options, sizes: readonly number[]): Promise<{ name: string; ms: number[] }[]> {
  const costs: BacklogCosts[] = [];
  for (const runs of sizes) costs.push(await backlogCosts(store, Math.floor(runs / 10)));
  return [
    { name: 'lts job submit --file, for each 1,000 lines', ms: costs.map(({ thousandLines }) => thousandLines) },
    { name: 'first job of a free worker behind jobs of another type', ms: costs.map(({ otherType }) => otherType) },
    { name: 'the same right after a takeover', ms: costs.map(({ afterRestart }) => afterRestart) },
  ];
}

/** Adds a tenth as many waiting jobs, and a hundredth as many schedules, one of them suspended. */
async function addLiving(open: OpenStore, runs: number): Promise<void> {
  const dueAt = systemClock.now() + 86_400_000;
  const add = async (count: number, make: (number: number) => Transition): Promise<void> => {
    for (let first = 0; first < count; first += jobsAtOnce)
      await open.commit(Array.from({ length: Math.min(jobsAtOnce, count - first) }, (_, i) => make(first + i)));
  };
  await add(runs / 10, (i) =>
    admit({ taskId: `waits-${i}`, nodeGroup: 'backlog', dueAt, createdAt: systemClock.now() }),
  );
  await add(runs / 100, (i) => enroll({ taskId: `schedule-${i}`, nodeGroup: 'scheduled', nextAt: dueAt }));
  await open.one(alter('suspend', { taskId: 'schedule-7', nodeGroup: 'scheduled' }));
}

function operations(): Operation[] {
  const asked = queries(1).map(({ name }, i): Operation => ({
    name: `look: ${name}`,
    run: async ({ open, runs }) => {
      const query = queries(runs)[i];
      const found = await query?.ask(open.store);
      if (found !== query?.finds)
        throw new Error(`"${name}" found ${found} of ${whole(runs)} runs, not ${query?.finds}`);
    },
  }));
  return [
    ...asked,
    { name: `${jobsAtOnce} jobs from submit to end`, run: ({ open }) => work(open) },
    {
      name: 'suspended schedules of very many',
      run: async ({ open }) => {
        const rows = await open.store.status.listSchedules({
          nodeGroup: '',
          state: 'SUSPENDED',
          after: undefined,
          limit: 100,
        });
        if (rows.length !== 1) throw new Error(`${rows.length} schedules are suspended, not 1`);
      },
    },
    {
      name: 'the next 1,000 jobs for a cancel by filter',
      run: async ({ open }) => {
        await open.store.status.listLive('backlog', '', 1_000);
      },
    },
    { name: 'note what has arrived', run: ({ open }) => open.store.indexArrivals() },
    {
      name: 'restart: open, take over and load',
      run: async (grown) => {
        await grown.open.store.close();
        grown.open = await OpenStore.of(grown.connect());
        await grown.open.load(0);
      },
    },
  ];
}

async function work(open: OpenStore): Promise<void> {
  const now = systemClock.now();
  const start = { worker: { nodeId: 'worker-1', incarnation: 'i' }, fence: 1 };
  const jobs = Array.from({ length: jobsAtOnce }, (_, i) =>
    admit({ taskId: `${now}-${i}`, nodeGroup: 'work', createdAt: now, dueAt: now, start }),
  );
  const outcomes = await open.commit(jobs);
  await open.commit(outcomes.map((outcome) => finish((outcome as { seq: number }).seq, { at: now })));
}

function report(
  { store }: Options,
  sizes: readonly number[],
  rows: readonly { name: string; ms: readonly number[] }[],
  remarks: readonly string[],
): Report {
  const [small = 0, large = 0] = sizes;
  const ratioOf = ([before = 0, after = 0]: readonly number[]): number =>
    Math.max(after, leastMs) / Math.max(before, leastMs);
  return {
    text: [
      `growth: ${store}; medians of ${times} in turn; below ${leastMs} ms there is no ratio`,
      table(
        ['operation', `ms with ${whole(small)} runs`, `with ${whole(large)}`, 'ratio'],
        rows.map(({ name, ms: [before = 0, after = 0] }) => [
          name,
          decimals(before),
          decimals(after),
          ratio(Math.max(after, leastMs), Math.max(before, leastMs)),
        ]),
      ),
      ...remarks,
    ].join('\n'),
    json: {
      scenario: 'growth',
      store,
      runs: sizes,
      ms: Object.fromEntries(rows.map(({ name, ms }) => [name, ms.map((each) => Math.round(each * 100) / 100)])),
      highest_ratio: Math.round(Math.max(...rows.map(({ ms }) => ratioOf(ms))) * 100) / 100,
    },
    fault: undefined,
  };
}
