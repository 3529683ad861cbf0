// System parts: postgres.
import { describe, expect, it } from 'vitest';
import type { JobPart, Runner, Runners } from '../../../services/task-tracker/index.ts';
import { jobType, type JobTypeLimits } from '../../../services/task-tracker/job-type.ts';
import type { Host, PlayedWorker, Stage } from '../../harness/played/stage.ts';
import { stageOn, storeNames } from '../../harness/played/stage-on.ts';

const node_group = 'shop';

/** A group whose bank calls take a second, and whose mails take no time. */
class Shop {
  readonly stage: Stage;
  /** The bank calls, each with the number that ran at its start. */
  readonly calls: { name: string; at: number; running: number }[] = [];
  readonly mails: string[] = [];
  #running = 0;

  constructor(stage: Stage) {
    this.stage = stage;
  }

  startWorker(limits?: JobTypeLimits, more: Record<string, Runner> = {}): Promise<PlayedWorker> {
    const runnersOf = (host: Host): Runners => ({
      ...jobType({ type: 'bank', node_group, limits }).runner(async (_, { job }) => {
        this.calls.push({ name: job.taskId, at: this.stage.clock.now(), running: ++this.#running });
        await host.spend(1_000);
        this.#running--;
      }),
      mail: ({ job }) => void this.mails.push(job.taskId),
      ...more,
    });
    return this.stage.startWorker(node_group, (host) => ({ runners: runnersOf(host) }));
  }

  async submit(type: string, count: number): Promise<void> {
    await this.stage.during(
      this.stage.client.submitMany(
        Array.from({ length: count }, (_, at) => ({ node_group, type, task_id: `${type}-${at}` })),
      ),
    );
    await this.stage.settle();
  }

  async edit(bank: { max_running?: number | null; paused?: boolean }): Promise<void> {
    await this.stage.during(this.stage.client.limits.setGroup({ node_group, types: { bank } }));
    await this.stage.settle();
  }

  /** Plays some seconds, and returns the most calls that ran at any start in them. */
  async mostIn(seconds: number): Promise<number> {
    const from = this.calls.length;
    await this.stage.advance(seconds * 1_000);
    return Math.max(0, ...this.calls.slice(from).map(({ running }) => running));
  }
}

describe.each(storeNames)('on %s', (store) => {
  it("the strictest worker's limit holds, and an operator's edit outlasts deployments and restarts", async () => {
    const shop = new Shop(await stageOn(store));
    const { stage } = shop;
    const old = await shop.startWorker({ max_running: 2 });
    const next = await shop.startWorker({ max_running: 4 });
    await shop.submit('bank', 60);
    expect(await shop.mostIn(2)).toBe(2);
    await stage.stop(old);
    expect(await shop.mostIn(3)).toBe(4);
    await shop.edit({ max_running: 1 });
    await shop.startWorker({ max_running: 3 });
    await stage.stop(next);
    await stage.restartTracker();
    expect(await shop.mostIn(3)).toBe(1);
    await shop.edit({ paused: true });
    await stage.restartTracker();
    expect(await shop.mostIn(3)).toBe(0);
    await shop.edit({ paused: false, max_running: null });
    expect(await shop.mostIn(3)).toBe(3);
  });

  it('max_parallel counts the parts that have begun, also when a paused key comes back after a restart', async () => {
    const shop = new Shop(await stageOn(store));
    const { stage, calls } = shop;
    const bank = jobType({ type: 'bank', node_group });
    const parts: JobPart[] = Array.from({ length: 30 }, (_, at) =>
      bank.part(`p${at}`, at, { limit_key: `c${at % 3}` }),
    );
    await shop.startWorker(undefined, {
      bill: async ({ runParts }) => (await runParts('all', parts, { max_parallel: 4 })).failed,
    });
    const pause = (paused: boolean) =>
      stage.during(stage.client.limits.setKey({ node_group, limit_key: 'c0', paused }));
    await pause(true);
    await shop.submit('bill', 1);
    await stage.advance(3_500);
    expect(calls).toHaveLength(16);
    await stage.restartTracker();
    await pause(false);
    await shop.submit('mail', 1);
    expect(shop.mails).toHaveLength(1);
    await stage.advance(10_000);
    expect(calls.map(({ name }) => name).toSorted()).toEqual(parts.map(({ name }) => name).toSorted());
    expect(Math.max(...calls.map(({ running }) => running))).toBe(4);
  });
});

it('a rate spaces the starts of its type, and does not delay another type', async () => {
  const shop = new Shop(await stageOn('SQLite'));
  const { stage, calls } = shop;
  await shop.startWorker({ starts_per_second: 0.5 });
  const began = stage.clock.now();
  // More than the ready rows in memory.
  await shop.submit('bank', 5_000);
  await shop.submit('mail', 3);
  expect(shop.mails).toHaveLength(3);
  await stage.advance(21_000);
  expect(calls.map(({ at }) => at - began)).toEqual(Array.from({ length: 11 }, (_, at) => at * 2_000));
});

it('a run of a limited type does not wait for itself', async () => {
  const shop = new Shop(await stageOn('SQLite'));
  const tree = jobType<number>({ type: 'tree', node_group, limits: { max_running: 1 } });
  const leaves: number[] = [];
  const runners = tree.runner(async (depth, { runParts }) =>
    depth === 2
      ? leaves.push(depth)
      : (
          await runParts(
            'halves',
            ['l', 'r'].map((name) => tree.part(name, depth + 1)),
          )
        ).failed,
  );
  await shop.startWorker(undefined, runners);
  await shop.stage.during(shop.stage.client.submit(tree.job(0)));
  await shop.stage.advance(1_000);
  expect(leaves).toHaveLength(4);
});

it('a part that waits for its retry keeps its place, and one of a paused type takes none', async () => {
  const shop = new Shop(await stageOn('SQLite'));
  const effects: string[] = [];
  const parts = [
    { name: 'paused', type: 'bank' },
    { name: 'flaky', type: 'note', max_retry_times: 1, retry_policy: { delay: '10s' } },
    { name: 'last', type: 'note' },
  ];
  await shop.startWorker(undefined, {
    bill: async ({ runParts }) => (await runParts('all', parts, { max_parallel: 1 })).failed,
    note: ({ job }) => {
      if (effects.push(job.taskId) === 1) throw new Error('busy');
    },
  });
  await shop.edit({ paused: true });
  await shop.submit('bill', 1);
  await shop.stage.restartTracker();
  await shop.edit({ paused: false });
  await shop.stage.advance(5_000);
  expect([effects, shop.calls]).toEqual([['flaky'], []]);
  await shop.stage.advance(10_000);
  expect([effects, shop.calls.length]).toEqual([['flaky', 'flaky', 'last'], 1]);
});

it('a part that waits for a place does not keep its key from the parts of the one that has it', async () => {
  const shop = new Shop(await stageOn('SQLite'));
  const { stage, calls } = shop;
  const bank = jobType({ type: 'bank', node_group, limit_key: 'acme' });
  const inner = jobType({ type: 'inner', node_group });
  await shop.startWorker(undefined, {
    bill: async ({ runParts }) =>
      (await runParts('all', [bank.part('outer', 1), inner.part('inner', 1)], { max_parallel: 1 })).failed,
    ...inner.runner(async (_, { runParts }) => (await runParts('own', [bank.part('below', 1)])).failed),
  });
  await stage.during(stage.client.limits.setGroup({ node_group, key_max_running: 1 }));
  await stage.during(stage.client.submit(bank.job(1, { task_id: 'holder' })));
  await shop.submit('bill', 1);
  await stage.advance(5_000);
  expect(calls.map(({ name }) => name)).toEqual(['holder', 'outer', 'below']);
});

it('an urgent job passes the parts that wait for a place', async () => {
  const shop = new Shop(await stageOn('SQLite'));
  const { stage, calls } = shop;
  const bank = jobType({ type: 'bank', node_group });
  const parts = Array.from({ length: 6 }, (_, at) => bank.part(`p${at}`, at, { limit_key: 'acme' }));
  await shop.startWorker(
    { max_running: 1 },
    { bill: async ({ runParts }) => (await runParts('all', parts, { max_parallel: 1 })).failed },
  );
  const pause = (paused: boolean) =>
    stage.during(stage.client.limits.setKey({ node_group, limit_key: 'acme', paused }));
  await pause(true);
  await shop.submit('bill', 1);
  // The parts are parked only if their type lets them pass.
  await shop.edit({ max_running: 2 });
  await pause(false);
  await shop.edit({ max_running: 1 });
  await stage.during(stage.client.submit(bank.job(0, { task_id: 'urgent', priority: 1 })));
  await stage.advance(10_000);
  expect(calls.map(({ name }) => name)).toEqual(['p0', 'urgent', 'p1', 'p2', 'p3', 'p4', 'p5']);
});
