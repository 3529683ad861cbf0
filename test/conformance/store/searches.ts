import { randomFillSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { isChosen } from '../../../services/job-tracker/store/group-choice.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import type { Admit } from '../../../services/job-tracker/store/transitions.ts';
import type { InstanceFilter } from '../../../services/job-tracker/store/status-store.ts';
import { idGenerator } from '../../../shared/ids.ts';
import { Random } from '../../simulation/random.ts';
import { admit, cancel, finish, OpenStore, otherWorker, t0, type StoreFixture, worker } from './fixture.ts';

/** More than two blocks of arrivals: see blocks.ts. */
const arrivals = 8_300;
/** Number of transitions in one commit. */
const atOnce = 1_000;

/** A run that searches should find. */
interface Known {
  seq: number;
  id: string;
  nodeGroup: string;
  taskId: string;
  type: string;
  state: string;
  worker: string;
  /** Time of its end, or due time. */
  at: number;
}

type Wanted = Partial<Omit<InstanceFilter, 'before' | 'limit'>>;

/** Compares searches among very many runs with a check of each run. */
export function searches(fixture: () => StoreFixture): void {
  const oldId = idGenerator(randomFillSync);

  it('finds runs by every field of the filter, whenever they ended', async () => {
    const random = new Random(12);
    const open = await OpenStore.of(fixture().connect());
    const known = new Map<number, Known>();
    const commitAll = async (transitions: Parameters<OpenStore['commit']>[0]): Promise<unknown[]> => {
      const outcomes: unknown[] = [];
      for (let i = 0; i < transitions.length; i += atOnce)
        outcomes.push(...(await open.commit(transitions.slice(i, i + atOnce))));
      return outcomes;
    };
    const jobs = Array.from({ length: arrivals }, (_, i): Admit => {
      const start = { worker: i % 3 === 0 ? otherWorker : worker, fence: 1 };
      return admit({
        id: oldId(t0 + i),
        nodeGroup: i % 2_000 === 5 ? `group${i}` : i % 700 === 7 ? 'quiet' : 'group',
        taskId: i % 2_000 === 5 ? 'again' : `t${i}`,
        type: typeOf(i),
        createdAt: t0 + i,
        dueAt: i % 5 === 4 ? t0 + 100_000 + i : t0 + i,
        ...(i % 5 > 0 && i % 5 < 4 ? { start } : {}),
      });
    });
    const admitted = (await commitAll(jobs)) as { seq: number }[];
    jobs.forEach(({ id, nodeGroup, taskId, type, dueAt, start }, i) => {
      const seq = admitted[i]?.seq ?? 0;
      const state = start !== undefined ? 'EXECUTING' : dueAt > t0 + i ? 'WAITING' : 'READY';
      known.set(seq, { seq, id, nodeGroup, taskId, type, state, worker: start?.worker.nodeId ?? '', at: dueAt });
    });
    /** Ends those runs, one in 400 of them as FAILED. */
    const endAll = async (runs: readonly Known[], at: number): Promise<void> => {
      const ends = runs.map((run) => ({
        run,
        state: random.chance(1 / 400) ? ('FAILED' as const) : ('SUCCEEDED' as const),
      }));
      await commitAll(ends.map(({ run, state }) => finish(run.seq, { next: { state }, at })));
      for (const { run, state } of ends) known.set(run.seq, { ...run, state, at });
    };
    const cancelAll = async (runs: readonly Known[], at: number): Promise<void> => {
      await commitAll(runs.map(({ id, nodeGroup }) => cancel({ id }, { nodeGroup, at })));
      for (const run of runs) known.set(run.seq, { ...run, state: 'CANCELLED', at });
    };
    const those = (fits: (run: Known) => boolean): Known[] => [...known.values()].filter(fits);
    const check = async (): Promise<void> => {
      for (const filter of filters)
        expect([filter, await found(open.store, filter)]).toEqual([filter, expected(known, filter)]);
    };

    await endAll(
      those(({ seq, state }) => state === 'EXECUTING' && seq % 7 > 0),
      t0 + 20_000,
    );
    await check();
    await indexAll(open.store);
    await check();
    await endAll(those(({ state }) => state === 'EXECUTING').slice(0, 700), t0 + 30_000);
    await cancelAll(
      those(({ seq, state }) => state === 'READY' && seq % 3 === 0),
      t0 + 40_000,
    );
    await check();
    await indexAll(open.store, 30);
    await endAll(those(({ state }) => state === 'EXECUTING').slice(0, 5), t0 + 50_000);
    await check();
    for (let gone = 1; gone > 0;) gone = await open.store.purge(t0 + 25_000, 10_000);
    for (const run of those(
      ({ state, at }) => state !== 'WAITING' && state !== 'READY' && state !== 'EXECUTING' && at < t0 + 25_000,
    ))
      known.delete(run.seq);
    await check();
  });
}

/** Some hundred jobs have a type of their own, and many have none. */
function typeOf(i: number): string {
  if (i >= 5_000 && i < 5_400) return `one-${i}`;
  return i % 900 === 1 ? 'rare' : i % 4 === 3 ? '' : `type${i % 4}`;
}

const filters: Wanted[] = [
  { type: 'one-5001' },
  { type: 'one-5397' },
  { type: 'rare' },
  { nodeGroup: 'quiet' },
  { nodeGroup: 'qu*,none', states: ['FAILED', 'WAITING'] },
  { nodeGroup: 'quiet,gr*', type: 'rare' },
  { nodeGroup: 'group,quiet', states: ['READY', 'FAILED'], from: t0 + 40_000 },
  { nodeGroup: 'none*' },
  { nodeGroup: 'group', type: 'type1', states: ['FAILED'] },
  { taskId: 'again' },
  { taskId: 't4321', nodeGroup: 'group' },
  { taskId: 't4321', nodeGroup: 'quiet' },
  { states: ['FAILED'] },
  { states: ['FAILED', 'READY'], type: 'type0' },
  { states: ['LOST'] },
  { states: ['CANCELLED'], from: t0 + 40_000 },
  { states: ['EXECUTING'], worker: 'worker-1', type: 'type2' },
  { type: 'rare', states: ['WAITING', 'READY'] },
  { nodeGroup: 'quiet', states: ['WAITING'] },
  { type: 'type2', from: t0 + 40_000, until: t0 + 102_000 },
  { worker: 'worker-2', states: ['FAILED'] },
  { worker: 'worker-2', type: 'rare' },
  { worker: 'nobody' },
  { from: t0 + 30_000, until: t0 + 30_001 },
  { states: ['WAITING'], from: t0 + 104_000, until: t0 + 108_000 },
  { from: t0 + 50_000, until: t0 + 100_050 },
];

function expected(known: ReadonlyMap<number, Known>, filter: Wanted): number[] {
  const {
    nodeGroup = '',
    taskId = '',
    type = '',
    worker: ofWorker = '',
    states = [],
    from = 0,
    until = Infinity,
  } = filter;
  const names = states as readonly string[];
  return [...known.values()]
    .filter(
      (run) =>
        isChosen(run.nodeGroup, nodeGroup) &&
        (taskId === '' || run.taskId === taskId) &&
        (type === '' || run.type === type) &&
        (ofWorker === '' || run.worker === ofWorker) &&
        (names.length === 0 || names.includes(run.state)) &&
        run.at >= from &&
        run.at < until,
    )
    .map(({ seq }) => seq)
    .toSorted((a, b) => b - a);
}

async function found(store: QueueStore, filter: Wanted): Promise<number[]> {
  const seqs: number[] = [];
  let before: number | undefined;
  do {
    const page = await store.status.listInstances({
      nodeGroup: '',
      taskId: '',
      states: [],
      ...filter,
      before,
      limit: 500,
    });
    seqs.push(...page.rows.map(({ seq }) => seq));
    before = page.nextBefore;
  } while (before !== undefined);
  return seqs;
}

/**
 * Indexes all arrivals. Indexing may wait for open transactions, so this needs several calls; changed blocks are
 * indexed again every 30 calls.
 */
async function indexAll(store: QueueStore, calls = 3): Promise<void> {
  for (let i = 0; i < calls; i++) await store.indexArrivals();
}
