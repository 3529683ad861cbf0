/** The built-in kinds of problems, from their cause to the list, the metric, the notice and its "solved". */
import { expect, it, vi } from 'vitest';
import type { ProblemKindName } from '../../shared/problems/problem-kinds.ts';
import { samplesOf } from '../harness/deploy/samples.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import type { SimTracker } from './sim-tracker.ts';
import type { WorkerSite } from './world.ts';

interface KindCase {
  kind: ProblemKindName;
  /** Tells cases of one kind apart. */
  variant?: string;
  /** The wait of the kind in docs/operations/alerts.md, plus the time that its cause needs to show. */
  toldAfterMs: number;
  /** Time from the remedy to the "solved". Default: one minute. */
  solvedAfterMs?: number;
  /** Causes the problem, and returns its remedy. */
  cause(fixture: AlertFixture): Promise<() => unknown> | (() => unknown);
}

const broken = (): Promise<never> => Promise.reject(new Error('it is broken'));

/** Returns a tracker that does not send the notices. */
const otherTracker = (fixture: AlertFixture): SimTracker =>
  fixture.world.runningTrackers.find((each) => each !== fixture.ownerOf(0)) as SimTracker;

const cases: KindCase[] = [
  {
    kind: 'REGISTRY_AWAY',
    toldAfterMs: minute,
    solvedAfterMs: 2 * minute,
    cause({ world }) {
      const reconnects = world.runningTrackers.map(({ registry }) => registry.cut());
      return () => reconnects.map((reconnect) => reconnect());
    },
  },
  {
    kind: 'REGISTRY_AWAY',
    variant: ' of one tracker, which loses its partitions,',
    toldAfterMs: minute,
    solvedAfterMs: 2 * minute,
    cause: (fixture) => otherTracker(fixture).registry.cut(),
  },
  {
    kind: 'ACCESS_EXPIRES',
    variant: ' of a drained tracker',
    toldAfterMs: 5 * minute,
    solvedAfterMs: 1.5 * minute,
    async cause(fixture) {
      const { parts, process } = otherTracker(fixture);
      await fixture.answer(parts.drain.drain(process.host));
      await fixture.pass(20_000);
      expect(parts.groups.partitions.size).toBe(0);
      // The simulation has no access folders. Their warnings are joined with these.
      const warning = { reason: 'ACCESS_EXPIRES', message: 'tls.crt is valid until tomorrow' } as const;
      const warnings = vi.spyOn(parts.openServers, 'warnings', 'get').mockReturnValue([warning]);
      return () => warnings.mockRestore();
    },
  },
  {
    kind: 'PARTITION_SILENT',
    toldAfterMs: 4.5 * minute,
    cause(fixture) {
      const tick = vi.spyOn(otherTracker(fixture).parts.problems, 'tick').mockReturnValue();
      return () => tick.mockRestore();
    },
  },
  {
    kind: 'CHORE_FAILS',
    toldAfterMs: 5 * minute,
    cause(fixture) {
      const chore = vi.spyOn(fixture.ownerOf(0).parts.store, 'indexArrivals').mockImplementation(broken);
      return () => chore.mockRestore();
    },
  },
  {
    kind: 'CALENDAR_ENDS',
    toldAfterMs: 0,
    async cause(fixture) {
      await fixture.put('calendar', 'bank', { valid_until: '2027-02-01' });
      return () => fixture.put('calendar', 'bank', { valid_until: '2027-12-31' });
    },
  },
  {
    kind: 'RESULTS_STUCK',
    toldAfterMs: 10 * minute,
    async cause(fixture) {
      const { world } = fixture;
      await fixture.submit({ need_feedback: true, submit_node_group: 'billing' });
      const place = { nodeId: 'billing-1', nodeGroup: 'billing', wall: world.storeWall };
      return () => world.startReceiver({ place, running: undefined });
    },
  },
  {
    kind: 'RUNS_LOST',
    toldAfterMs: 2 * minute,
    solvedAfterMs: 10 * minute,
    async cause(fixture) {
      const { world } = fixture;
      const site = world.workers[0] as WorkerSite;
      fixture.plans.set('mail', { durationMs: 10 * minute });
      // A third crash would also be a CRASH_LOOP.
      for (const jobs of [2, 1]) {
        for (let i = 0; i < jobs; i++) await fixture.submit({ type: 'mail', on_worker_loss: 'ON_WORKER_LOSS_FAIL' });
        await fixture.pass(2_000);
        site.running?.crash(false);
        world.startWorker(site);
        await fixture.pass(2_000);
      }
      return () => undefined;
    },
  },
];

const named = cases.map((each) => [each.kind + (each.variant ?? ''), each] as const);

it.each(named)('%s is listed, counted, told once, and solved once', async (_, each) => {
  const { kind, toldAfterMs, solvedAfterMs = minute } = each;
  const fixture = await AlertFixture.start();
  await fixture.put('channel', 'ops', { format: 'webhook', url: 'http://127.0.0.1/' });
  await fixture.put('alert', 'all', { to: ['ops'] });
  await fixture.pass(20_000);
  const sender = fixture.ownerOf(0);
  const seen = (): unknown => ({
    listed: fixture.problems(sender).map((problem) => problem.kind),
    counted: Object.keys(samplesOf(sender.parts.metrics.text())).flatMap(
      (series) => /^lts_problem\{kind="(\w+)"/.exec(series)?.[1] ?? [],
    ),
    told: fixture.notices.splice(0).map(({ items }) => items.map((item) => [item.labels['kind'], item.solvedAt > 0])),
  });
  const remedy = await each.cause(fixture);
  await fixture.pass(toldAfterMs + minute);
  expect(seen()).toEqual({ listed: [kind], counted: [kind], told: [[[kind, false]]] });
  await remedy();
  await fixture.pass(solvedAfterMs);
  expect(seen()).toEqual({ listed: [], counted: [], told: [[[kind, true]]] });
});
