import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import type { NewJob } from '../../services/job-client/index.ts';
import { packageRoot } from '../../shared/package-root.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { Admin } from '../harness/cluster/admin.ts';
import { compareTimes, type TimeRow } from '../kills/compare-times.ts';
import { everySecond, secondMs } from '../kills/scheduled-jobs.ts';
import { eventually } from '../kit/eventually.ts';
import { pathWithPostgres } from '../kit/postgres.ts';
import { Application, Ledger, stepNames, workflow } from './application.ts';
import { billingGroups, BillingLoad } from './billing-load.ts';
import { buildRelease } from './build-release.ts';
import { releases } from './fixtures.ts';
import { Release } from './release.ts';
import { groups, type Node, RollingCluster } from './rolling-cluster.ts';
import type { Witnessed } from './runners.ts';

// Follows the steps of docs/operations/upgrading.md, from the previous release to this code.

const succeeded = 'INSTANCE_STATE_SUCCEEDED';
const { version } = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8')) as { version: string };
let ledger: Ledger;
let applications: Application[];
let billing: BillingLoad | undefined;
let cluster: RollingCluster;
let former: Release;
let present: Release;
let admin: Admin;
let schedules: NewJob[];
/** The first time that each schedule must fire for. */
let firstAt: number;

const inFolder = (name: string): string => join(cluster.folder, name);
const witnessed = (): Witnessed[] =>
  readFileSync(inFolder('witness.jsonl'), 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Witnessed);

function createToken(name: string, ...roles: string[]): Promise<unknown> {
  const options = ['--authority', cluster.access('authority'), '--name', name, '--out', cluster.access(name)];
  return former.json('token', 'create', ...options, ...roles.flatMap((role) => ['--role', role]));
}

/** Starts an application behind each gateway, and one that calls the JobTrackers itself. */
async function startApplication(release: Release, index: number): Promise<void> {
  const gateway = cluster.gateways[index]?.address;
  const way = gateway === undefined ? { trackers: cluster.trackers.map(({ address }) => address) } : { gateway };
  const [shop, accounts] = [cluster.access('shop'), cluster.access('accounts')];
  applications[index] = await Application.start(release, way, { shop, accounts }, ledger);
}

/** Waits until each application has had further submits acknowledged, and further times and workflows have run. */
async function goesOn(): Promise<void> {
  const [now, acked] = [systemClock.now(), applications.map((application) => application.acked)];
  const flows = (): number => witnessed().filter(({ payload }) => payload === 'close').length;
  const flowsBefore = flows();
  const firedSince = (group: string): boolean =>
    witnessed().some((run) => run.group === group && run.task.startsWith('every') && run.scheduledAt > now);
  const wentOn = (): boolean => {
    expect(applications.filter((application, i) => application.acked < (acked[i] ?? 0) + 20)).toHaveLength(0);
    expect(groups.filter(firedSince)).toEqual(groups);
    expect(flows()).toBeGreaterThan(flowsBefore + 2);
    return true;
  };
  await eventually(() => ledger.failures.length > 0 || wentOn(), { everyMs: 250, what: 'the load goes on' });
  expect(ledger.failures).toEqual([]);
  await billing?.decideSome();
}

async function upgrade(nodes: readonly Node[], { check }: { check: boolean }): Promise<void> {
  for (const node of nodes) {
    expect([node.name, await node.stop()]).toEqual([node.name, 0]);
    await node.start(present);
    if (check) await cluster.ready(present, node);
    await goesOn();
  }
}

/** Stops all JobTrackers at once. The other nodes and the applications go on with their release. */
async function restartTrackers(): Promise<void> {
  for (const node of cluster.trackers) expect(await node.stop()).toBe(0);
  await Promise.all(cluster.trackers.map((node) => node.start(present)));
  for (const node of cluster.trackers) await cluster.ready(present, node);
  await goesOn();
}

async function expectUpgraded(): Promise<void> {
  const nodes = await admin.nodes();
  for (const { name } of [...cluster.trackers, ...cluster.workers])
    expect.soft(nodes.filter(({ node_id }) => node_id === name)).toMatchObject([{ version }]);
  expect
    .soft(await present.json('store', 'check', ...cluster.store))
    .toMatchObject({ registry: 'zookeeper', problems: [] });
  const job = { task_id: 'new', node_group: 'work', type: 'done', limit_key: 'customer-1' };
  expect.soft(await applications[0]?.client.run(job)).toMatchObject({ state: succeeded });
}

/** Ends the load, and waits for all runs and results. Returns the last time that each schedule must have fired for. */
async function endLoad(): Promise<number> {
  const lastAt = Math.floor(systemClock.now() / secondMs) * secondMs;
  for (const application of applications) await application.stop();
  await billing?.end();
  writeFileSync(inFolder('gate'), '');
  for (const { task_id, node_group } of schedules) {
    const reached = async (): Promise<boolean> => {
      const runs = await admin.instances({ task_id, node_group });
      const due = runs.filter(({ scheduled_time }) => scheduled_time <= lastAt);
      return due.length < runs.length && due.every(({ ended_at }) => ended_at > 0);
    };
    await eventually(reached, { everyMs: 500, what: `${task_id} has fired after the upgrade` });
    const schedule = ['--task-id', task_id, '--group', node_group];
    await present.json('schedule', 'suspend', ...schedule, ...cluster.asAdmin(cluster.gateways[0]));
  }
  const idle = async (): Promise<boolean> =>
    (await admin.queues()).every(
      ({ waiting, ready, executing, feedback }) => waiting + ready + executing + feedback === 0,
    );
  await eventually(idle, { everyMs: 500, what: 'all runs have ended' });
  return lastAt;
}

async function expectEachOnce(lastAt: number): Promise<void> {
  expect.soft(ledger.failures).toEqual([]);
  expect.soft(ledger.acked.size).toBe(ledger.submitted);
  const unanswered = (): string[] => [...ledger.acked.values()].filter((id) => !ledger.results.has(id));
  await eventually(() => unanswered().length === 0, { what: 'all results have arrived' });
  // The suspension has cancelled the runs that had not begun.
  const instances = (await admin.instances()).filter(
    ({ state, scheduled_time }) => state !== 'INSTANCE_STATE_CANCELLED' || scheduled_time <= lastAt,
  );
  const runs = witnessed();
  const plain = instances.filter(({ job }) => !billingGroups.includes(job?.node_group ?? ''));
  expect.soft(plain.filter(({ state }) => state !== succeeded)).toEqual([]);
  await billing?.expectEffects();
  expect.soft(new Set(ledger.results.values())).toEqual(new Set([succeeded]));

  const jobs = [...ledger.acked].filter(([task]) => task.startsWith('job-')).map(([, id]) => id);
  const ranJobs = runs.filter(({ task }) => task.startsWith('job-')).map(({ id }) => id);
  expect.soft(ranJobs.toSorted()).toEqual(jobs.toSorted());

  const [flowTask = '', ...tasks] = schedules.map(({ task_id }) => task_id);
  const rowsOf = (wanted: readonly string[]): TimeRow[] =>
    instances
      .map(({ job, scheduled_time }) => ({ task: job?.task_id ?? '', scheduledAt: scheduled_time, state: 'SUCCEEDED' }))
      .filter(({ task }) => wanted.includes(task));
  const times = { firstAt, lastAt, deletedFrom: Infinity };
  const isOwed = ({ scheduledAt }: { scheduledAt: number }): boolean => scheduledAt >= firstAt;
  const fired = runs.filter(({ task }) => tasks.includes(task)).filter(isOwed);
  expect.soft(compareTimes({ ...times, tasks }, rowsOf(tasks).filter(isOwed), fired)).toEqual([]);
  // A workflow has no runner, so its steps are counted below.
  const flowRows = rowsOf([flowTask]);
  expect
    .soft(compareTimes({ ...times, tasks: [flowTask] }, flowRows.filter(isOwed), flowRows.filter(isOwed)))
    .toEqual([]);

  const flows = flowRows.length + ledger.acked.size - jobs.length;
  const startsOf = (step: string): number => runs.filter(({ payload }) => payload === step).length;
  expect.soft(stepNames.map(startsOf)).toEqual(stepNames.map(() => flows));
  expect.soft(startsOf('before')).toBe(1);
  expect.soft(new Set(runs.map(({ id }) => id)).size).toBe(runs.length);
  process.stdout.write(`${ledger.submitted} submits, ${fired.length + flowRows.length} times, ${flows} workflows\n`);
}

async function startUnderLoad(): Promise<void> {
  [ledger, applications] = [new Ledger(), []];
  cluster = await RollingCluster.prepare();
  writeFileSync(inFolder('witness.jsonl'), '');
  const env = { UPGRADE_WITNESS: inFolder('witness.jsonl'), UPGRADE_GATES: cluster.folder, PATH: pathWithPostgres() };
  [former, present] = [new Release(buildRelease(releases.at(-1) ?? ''), env), new Release(packageRoot, env)];
  await former.json('access', 'init', '--dir', cluster.access());
  await createToken('worker', 'work', 'submit:other', 'submit:python');
  await createToken('shop', 'submit:work', 'submit:other', 'submit:accounts');
  await createToken('accounts', 'submit:accounts');
  await cluster.trackers[0]?.start(former);
  await Promise.all(cluster.nodes.slice(1).map((node) => node.start(former)));
  for (const node of [...cluster.trackers, ...cluster.gateways]) await cluster.ready(former, node);
  admin = new Admin(cluster.gateways[0]?.address ?? '', 60_000, cluster.access('admin'));
  for (const index of [0, 1, 2]) await startApplication(former, index);

  firstAt = (Math.floor(systemClock.now() / secondMs) + 10) * secondMs;
  schedules = everySecond(8, groups, firstAt).map((job, i) => ({
    ...job,
    rely_on_prev_cycle: false,
    ...(i === 0 ? { workflow } : { type: 'witness' }),
  }));
  const client = applications[0]?.client;
  for (const schedule of schedules) await client?.submit(schedule);
  // A schedule that a busy machine has stored after its start begins with its next time.
  firstAt = Math.max(firstAt, (Math.floor(systemClock.now() / secondMs) + 1) * secondMs);
  // Its first step ends before the upgrade, and its second is open until the workers are upgraded.
  const steps = [
    { name: 'before', job: { type: 'witness', payload: 'before' } },
    { name: 'gate', job: { type: 'gated' }, after: ['before'] },
  ];
  await client?.submit({ task_id: 'across', node_group: 'work', workflow: { steps } });
}

afterEach(async () => {
  admin.close();
  await billing?.close();
  await Promise.all(applications.map((application) => application.close()));
  await cluster.stop();
});

it('a cluster of the previous release is upgraded under load: no submit fails, and each time fires once', async () => {
  await startUnderLoad();
  billing = await BillingLoad.start(cluster, former);
  await eventually(() => witnessed().some(({ payload }) => payload === 'before'));
  await goesOn();

  // Step 1 asks nothing of this cluster.
  // 2.
  const backup = await former.lts('store', 'backup', ...cluster.store, '--file', inFolder('backup.dump'));
  expect(backup).toMatchObject({ code: 0 });
  expect(statSync(inFolder('backup.dump')).size).toBeGreaterThan(0);
  // 3 and 4.
  await restartTrackers();
  // 5.
  await upgrade(cluster.gateways, { check: true });
  await upgrade(cluster.consoles, { check: false });
  // 6.
  await upgrade(cluster.workers, { check: false });
  await billing.upgradeWorkers(present, goesOn);
  for (const [index, application] of applications.entries()) {
    await application.close();
    await startApplication(present, index);
    await goesOn();
  }
  // 7.
  await expectUpgraded();

  await expectEachOnce(await endLoad());
});
