import { expect, it } from 'vitest';
import { type CallDeps, callOwner } from '../../services/job-client/discover/call-owner.ts';
import { isTransient } from '../../services/job-client/discover/owner-search.ts';
import { type AppliedDefinitions, applyDefinitions } from '../../services/job-client/schedules/apply.ts';
import type { LtsError } from '../../shared/errors/lts-error.ts';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { JobInput } from '../../shared/job/new-job.ts';
import { sized } from '../kit/sized.ts';
import { AlertFixture } from './alert-fixture.ts';
import { Random } from './random.ts';
import { settingsOf } from './settings.ts';

const yearly = { cron_expression: '0 0 1 7 *' };
const job = (group: number, task: string, title: string): JobInput => ({
  node_group: `group-${group}`,
  task_id: task,
  title,
  ...yearly,
});
const steady: JobInput = {
  node_group: 'group-1',
  task_id: 'steady',
  cron_expression: '@every 1s',
  rely_on_prev_cycle: false,
  misfire_policy: { action: 'FIRE_ALL', newest: 1_000 },
};
/** Each revision has a group that the others lack. `back` is dropped, and comes back as it was. */
const revisions: Record<number, JobInput[]> = {
  1: [job(3, 'first', '1'), steady, job(1, 'paused', '1'), job(1, 'back', ''), job(2, 'dropped', '1')],
  2: [job(4, 'second', '2'), steady, job(1, 'paused', '2'), job(2, 'dropped', '2'), job(2, 'added', '2')],
  3: [job(5, 'third', '3'), steady, job(1, 'paused', '3'), job(1, 'back', ''), job(2, 'added', '3')],
};
const namesOf = (jobs: readonly JobInput[]): string[] =>
  jobs.map(({ node_group: group, task_id: task, title = '' }) => `${group}/${task} ${title}`).toSorted();

/** A simulated cluster with the replicas of an application. */
class Deployment {
  readonly fixture: AlertFixture;

  constructor(fixture: AlertFixture) {
    this.fixture = fixture;
  }

  static async start(seed = 1): Promise<Deployment> {
    return new Deployment(await AlertFixture.start({ seed, stepMs: 0, partitions: settingsOf(seed).partitions }));
  }

  get deps(): CallDeps {
    return this.fixture.world.clients[0]?.deps as CallDeps;
  }

  /** Starts a replica again and again until it has applied. */
  async replica(revision: number, jobs = revisions[revision] ?? [], owner = 'shop'): Promise<AppliedDefinitions> {
    for (;;)
      try {
        return await applyDefinitions(this.deps, '', { owner, revision, jobs });
      } catch (error) {
        if (!isTransient((error as LtsError).reason)) throw error;
      }
  }

  async stored(task?: string): Promise<{ name: string; state: string; version: number }[]> {
    const filter = { nodeGroup: '', state: undefined, after: undefined, limit: 100 };
    const { status } = this.fixture.ownerOf(0).parts.store;
    const rows = await this.fixture.answer(status.listSchedules(filter));
    return rows
      .filter(({ taskId }) => task === undefined || taskId === task)
      .map(({ nodeGroup, taskId, state, version }) => {
        const { title } = decodeJob(this.fixture.world.db.findSchedule(nodeGroup, taskId)?.job ?? Buffer.alloc(0));
        return { name: `${nodeGroup}/${taskId} ${title}`, state, version };
      });
  }

  async names(): Promise<string[]> {
    return (await this.stored()).map(({ name }) => name).toSorted();
  }

  /** Kills the tracker of the group before or after some writes of an entry, or in the commits that follow one. */
  killAtWrites(random: Random, kills: number): () => number {
    const { catalog } = this.fixture.world.db;
    const put = catalog.putEntry.bind(catalog);
    let [writes, done] = [0, 0];
    catalog.putEntry = (row, fence) => {
      if (
        row.kind !== 'applied' ||
        fence === null ||
        done >= kills ||
        !random.chance(++writes > 2 && done === 0 ? 1 : 0.3)
      )
        return put(row, fence);
      done++;
      const site = this.fixture.siteOf(fence.partition);
      const kill = (): void => site.running && this.fixture.kill(site, 3_000);
      const when = random.pick(['before', 'after', 'later']);
      if (when === 'later') this.fixture.world.scheduler.after(random.between(0, 30), 'a kill', kill);
      else kill();
      return when !== 'before' && put(row, fence);
    };
    return () => done;
  }

  /** Starts replicas at random moments, and waits for all. */
  async startAll(random: Random, starts: readonly (() => Promise<unknown>)[], withinMs: number): Promise<void> {
    const { clock } = this.deps;
    await this.fixture.answer(Promise.all(starts.map((start) => clock.sleep(random.between(0, withinMs)).then(start))));
    await this.fixture.pass(20_000);
  }
}

const seeds = Array.from({ length: sized(6, 200) }, (_, i) => i + 1);

it.each(seeds)('replicas of three revisions end at the highest while trackers are killed, seed %d', async (seed) => {
  const random = new Random(seed);
  const deployment = await Deployment.start(seed);
  const { fixture, deps } = deployment;
  const foreign = [job(1, 'plain', ''), job(2, 'of-another', '')];
  await fixture.submit({ node_group: 'group-1', task_id: 'plain', ...yearly });
  await fixture.answer(deployment.replica(9, foreign.slice(1), 'another'));
  await fixture.answer(deployment.replica(1));
  const paused = { node_group: 'group-1', task_id: 'paused' };
  await fixture.answer(callOwner(deps, 'ScheduleService/SuspendSchedule', paused, 10_000));

  const kills = deployment.killAtWrites(random, 4);
  const starts = [1, 1, 2, 2, 2, 3, 3].map((revision) => () => deployment.replica(revision));
  await deployment.startAll(random, starts, random.pick([20, 300, 10_000]));

  expect(kills()).toBeGreaterThan(0);
  expect(await deployment.names()).toEqual(namesOf([...(revisions[3] ?? []), ...foreign]));
  expect(await deployment.stored('paused')).toMatchObject([{ state: 'SUSPENDED' }]);
  for (const task of ['plain', 'of-another', 'steady'])
    expect(await deployment.stored(task)).toMatchObject([{ state: 'ACTIVE', version: 1 }]);
  const runs = [...fixture.world.db.tables.rows.values()].filter(({ taskId }) => taskId === 'steady');
  const times = runs.map(({ scheduledAt }) => scheduledAt).toSorted((a, b) => a - b);
  expect(times.length).toBeGreaterThan(15);
  expect(times).toEqual(times.map((_, i) => (times[0] ?? 0) + i * 1_000));
  expect(runs.filter(({ state }) => state === 'MISSED' || state === 'CANCELLED')).toEqual([]);
  expect(await fixture.answer(deployment.replica(2))).toEqual({ changes: [], superseded: true });
});

it.each(seeds)('a first deployment leaves nothing in a group that only an old revision has, seed %d', async (seed) => {
  const random = new Random(seed);
  const deployment = await Deployment.start(seed);
  deployment.killAtWrites(random, seed % 2);
  const starts = [1, 2, 3].map((revision) => () => deployment.replica(revision, [job(revision, 'only', '')]));
  await deployment.startAll(random, starts, 20);
  expect(await deployment.names()).toEqual(['group-3/only ']);
});

it('a schedule comes back although the tracker that deleted it was killed before it could say so', async () => {
  const deployment = await Deployment.start();
  const { fixture } = deployment;
  const jobs = [job(1, 'back', '')];
  await fixture.answer(deployment.replica(1, jobs));
  const { catalog } = fixture.world.db;
  const put = catalog.putEntry.bind(catalog);
  catalog.putEntry = (row, fence) => !row.body.includes('"schedules":[]') && put(row, fence);
  const request = { node_group: 'group-1', owner: 'shop', revision: 2 };
  const dropping = callOwner(deployment.deps, 'ScheduleService/ApplyDefinitions', request, 1_000);
  await expect(fixture.answer(dropping)).rejects.toMatchObject({ reason: 'LOADING' });
  expect(await deployment.names()).toEqual([]);
  fixture.kill(fixture.siteOf(fixture.ownerOf(0).parts.groups.partitionOf('group-1')));
  await fixture.answer(deployment.replica(3, jobs));
  await fixture.pass(20_000);
  expect(await deployment.names()).toEqual(['group-1/back ']);
});
