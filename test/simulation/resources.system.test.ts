/** Resources on the played clock. The first worker offers cpu=2,gpu=1, the second cpu=1.5. */
import { describe, expect, it } from 'vitest';
import { explainTarget } from '../../services/job-tracker/operations/status/explain/explain-instance.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import type { Settings } from './settings.ts';
import type { Row } from './store/rows.ts';

const smallMs = 10_000;
const needing = (resources: Record<string, string>, more: Job = {}): Job => ({ placement: { resources }, ...more });
const small = needing({ cpu: '0.5' }, { type: 'small' });
const large = needing({ cpu: '2' }, { type: 'large' });
const times = (count: number, job: Job): Job[] => Array.from({ length: count }, () => job);
const fewRows = { ready: 2, further: { held: 4, segment: 3, demands: 2, segments: 600 } };

class Fixture {
  readonly cluster: AlertFixture;

  private constructor(cluster: AlertFixture) {
    this.cluster = cluster;
    cluster.plans.set('small', { durationMs: smallMs }).set('long', { durationMs: 10 * minute });
  }

  static async start(settings: Partial<Settings> = {}): Promise<Fixture> {
    return new Fixture(await AlertFixture.start({ partitions: 1, groups: 1, workThreads: 16, ...settings }));
  }

  /** Submits jobs, and lets those start that can. */
  async submit(...jobs: Job[]): Promise<Row[]> {
    const ids = await this.cluster.submit(...jobs);
    await this.cluster.pass(1_000);
    return ids.map((id) => this.cluster.world.db.tables.byId.get(id) as Row);
  }

  async explain(row: Row | undefined): Promise<string> {
    const target = { instance_id: row?.id ?? '', task_id: '', node_group: '' };
    const { causes = [] } = await this.cluster.answer(explainTarget(this.cluster.ownerOf(0).parts, target));
    return `${causes[0]?.reason} ${causes[0]?.message}`;
  }

  /** Lets time pass, and fails for a broken promise, such as an exceeded offer. */
  async pass(ms: number): Promise<void> {
    await this.cluster.pass(ms);
    const [violation] = this.cluster.world.history.violations;
    if (violation !== undefined) throw new Error(violation.message);
  }
}

const statesOf = (rows: readonly Row[]): string[] => rows.map(({ state }) => state);
const running = (rows: readonly Row[]): Row[] => rows.filter(({ state }) => state === 'EXECUTING');

it('never starts more than a node offers, also after a takeover', async () => {
  const fixture = await Fixture.start({ workersPerGroup: 2 });
  const rows = await fixture.submit(...times(6, needing({ cpu: '1' }, { type: 'long' })));
  const nodes = (): string[] =>
    running(rows)
      .map(({ worker }) => worker.nodeId)
      .toSorted();
  expect(nodes()).toEqual(['worker-1-1', 'worker-1-1', 'worker-1-2']);
  const owner = fixture.cluster.siteOf(0);
  fixture.cluster.kill(owner, 5 * minute);
  await fixture.pass(minute);
  expect(fixture.cluster.siteOf(0)).not.toBe(owner);
  expect(nodes()).toEqual(['worker-1-1', 'worker-1-1', 'worker-1-2']);
  expect(await fixture.explain(rows[3])).toBe(
    'WAIT_REASON_RESOURCES_IN_USE the job needs cpu=1; node worker-1-2 uses cpu 1 of 1.5, and no other node has more room',
  );
});

describe.each([
  ['in memory', undefined, 0],
  ['behind a memory full of jobs that no worker can hold', fewRows, 10],
])('a large job %s', (_name, sizes, blocked) => {
  it('starts when the small jobs before it have ended, while those behind it use the other node', async () => {
    const fixture = await Fixture.start({ workersPerGroup: 2, fewRows: sizes });
    if (blocked > 0) await fixture.submit(...times(blocked, needing({ gpu: '2' })));
    // The small jobs end at different times, so that the first node is never empty by chance.
    for (let count = 0; count < 7; count++) await fixture.submit(small);
    const [big, ...behind] = (await fixture.submit(large, ...times(40, small))) as [Row, ...Row[]];
    await fixture.pass(smallMs - 3_000);
    expect(big.state).toBe('READY');
    expect(new Set(running(behind).map(({ worker }) => worker.nodeId))).toEqual(new Set(['worker-1-2']));
    expect(await fixture.explain(behind.at(-1))).toBe(
      `WAIT_REASON_RESOURCES_CLAIMED node worker-1-1 is kept for run ${big.id}, which comes first and needs cpu=2`,
    );
    await fixture.pass(3_000);
    expect(big.state).toBe('SUCCEEDED');
    await fixture.pass(minute);
    expect(new Set(statesOf(behind))).toEqual(new Set(['SUCCEEDED']));
  });
});

it('a claim lets jobs with other names, without needs or with a higher priority pass, and ends with a cancel', async () => {
  const fixture = await Fixture.start();
  const [, big, held] = await fixture.submit(needing({ cpu: '0.5' }, { type: 'long' }), large, small);
  const passing = await fixture.submit(needing({ gpu: '1' }), {}, needing({ cpu: '1' }, { priority: 1 }));
  expect([...statesOf(passing), held?.state]).toEqual(['SUCCEEDED', 'SUCCEEDED', 'SUCCEEDED', 'READY']);
  const { cancellation } = fixture.cluster.ownerOf(0).parts;
  await fixture.cluster.answer(cancellation.cancel({ instance_id: big?.id ?? '', task_id: '', node_group: 'group-1' }));
  await fixture.pass(200);
  expect(held?.state).toBe('EXECUTING');
});

it('a claim ends when its job is replaced by one that is not due', async () => {
  const fixture = await Fixture.start();
  const [, , held] = await fixture.submit(
    needing({ cpu: '0.5' }, { type: 'long' }),
    { ...large, task_id: 'big' },
    small,
  );
  const later = {
    ...large,
    task_id: 'big',
    replace_on_exist: true,
    trigger_time: fixture.cluster.world.storeWall.now() + minute,
  };
  await expect(fixture.submit(later)).rejects.toThrow('SUBMIT_OUTCOME_REPLACED');
  await fixture.pass(200);
  expect(held?.state).toBe('EXECUTING');
});

it('a job that no worker can hold says so, and holds up nothing', async () => {
  const fixture = await Fixture.start({ workersPerGroup: 2 });
  const rows = await fixture.submit(needing({ cpu: '1', gpu: '2' }), needing({ cpu: '1', disk: '1GiB' }), large);
  expect(statesOf(rows)).toEqual(['READY', 'READY', 'SUCCEEDED']);
  expect([await fixture.explain(rows[0]), await fixture.explain(rows[1])]).toEqual([
    'WAIT_REASON_NO_NODE_FITS the job needs gpu=2, the largest offer is 1; start a worker with enough --resources',
    'WAIT_REASON_NO_NODE_FITS no connected worker that may run the job offers disk; start a worker with enough --resources',
  ]);
});

it('shards need the resources one after the other, and the run that cuts them none', async () => {
  const fixture = await Fixture.start();
  const rows = await fixture.submit(needing({ gpu: '1' }, { sharding: { count: 3 } }));
  await fixture.pass(minute);
  expect(statesOf(rows)).toEqual(['SUCCEEDED']);
  const shards = [...fixture.cluster.world.db.tables.rows.values()].filter(({ policy }) => policy.parent !== undefined);
  expect(shards.map(({ policy }) => policy.placement?.resources)).toEqual(times(3, {}).map(() => [['gpu', 1_000]]));
});
