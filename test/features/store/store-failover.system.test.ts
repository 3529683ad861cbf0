import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { startPgBouncer } from '../../kit/pgbouncer.ts';
import type { Postgres } from '../../kit/postgres.ts';
import { ReplicaPair, runSql } from '../../kit/replica-pair.ts';
import { sized } from '../../kit/sized.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import type { ClusterOptions } from '../../harness/cluster/cluster.ts';
import { conclude } from '../../harness/cluster/conclude.ts';
import { expectGreaterToken, expectNoAttemptRepeated, expectProblem, RewindScene } from './rewind-scene.ts';

const isLongRun = sized(false, true);

interface Replicated {
  scene: RewindScene;
  pair: ReplicaPair;
  failOver: () => Promise<void>;
  /** The link from the pooler to its server. */
  route: TcpProxy | undefined;
}

/** Starts a cluster on a server with a replica. Trackers name both, or a pooler that is sent to the new primary. */
async function start(options: ClusterOptions, isPooled = false): Promise<Replicated> {
  let pair!: ReplicaPair;
  let route: TcpProxy | undefined;
  let url: Promise<string> | undefined;
  const prepare = async (primary: Postgres): Promise<string> => {
    pair = await ReplicaPair.start(primary);
    onTestFinished(() => pair.stop());
    if (!isPooled) return pair.url;
    route = await TcpProxy.start(primary.port);
    const pooler = await startPgBouncer({ port: route.port, url: primary.url }, 'server_login_retry = 1');
    onTestFinished(() => pooler.stop().then(() => route?.stop()));
    return pooler.urlOf(primary.url);
  };
  const scene = await RewindScene.start({
    store: 'postgres',
    partitions: 4,
    trackerArgs: isPooled ? ['--postgres-pooled'] : [],
    storeUrl: (primary) => (url ??= prepare(primary)),
    ...options,
  });
  return { scene, pair, route, failOver: () => pair.failOver().then(() => route?.redirect(pair.standby.port)) };
}

const dataOf = ({ cluster }: RewindScene): string => join(cluster.folder, 'store');
const recordOf = (scene: RewindScene): string => join(dataOf(scene), 'postgres-timelines');
const tasks = (name: string): string[] => Array.from({ length: 60 }, (_, i) => `${name}${i}`);

async function expectCommandsRefused(scene: RewindScene, store: readonly string[], isMarked = false): Promise<void> {
  const check = await lts(['store', 'check', ...store]);
  expect([check.code, check.out]).toEqual([1, expect.stringMatching(/problem.*former primary/)]);
  const registry = scene.cluster.zookeeper ? 'zookeeper' : 'postgres';
  const changes = [['migrate'], ['acknowledge'], ['set-registry', '--registry', registry]];
  if (isMarked) changes.push(['adopt', '--paused']);
  for (const command of [['backup', '--file', join(dataOf(scene), 'dump')], ...changes]) {
    const { code, err } = await lts(['store', ...command, ...store]);
    expect([command, code === 0, err]).toEqual([
      command,
      false,
      expect.stringMatching(isMarked ? /former primary.*adopt --force/ : /former primary.*adopt(?! --force)/),
    ]);
  }
}

describe('a replica that lags is promoted', () => {
  it.each<[string, ClusterOptions, boolean]>([
    ['two trackers with the registry in the store', { trackers: 2, registry: 'postgres' }, false],
    ...sized<[string, ClusterOptions, boolean][]>([], [['a tracker behind a pooler', {}, true]]),
  ])('%s: each job keeps its own result, and the loss is reported', async (_name, options, isPooled) => {
    const { scene, pair, failOver } = await start(options, isPooled);
    const { cluster } = scene;
    const from = Date.now();
    await scene.beginRuns();
    await pair.lag();
    const until = Date.now();
    await scene.endInGap();
    const [lost, later] = [cluster.gate('lost'), cluster.gate('later')];
    await Promise.all(tasks('old').map((task) => scene.submit(task, { type: 'stubborn', payload: lost.path })));
    await failOver();

    await Promise.all(tasks('new').map((task) => scene.submit(task, { type: 'stubborn', payload: later.path })));
    await scene.until('new59', ({ attempt }) => attempt > 0);
    lost.open();
    await scene.submit('behind-the-lost', { type: 'slow', payload: '200' });
    await scene.ended('behind-the-lost');
    later.open();
    const ends = await Promise.all(tasks('new').map((task) => scene.ended(task)));
    expect(ends.map(({ message }) => message.split(' ')[0])).toEqual(tasks('new'));
    await expectNoAttemptRepeated(scene);
    await expectGreaterToken(scene, 'after');
    await expectProblem(scene, from, until);
    expect((await cluster.tracker('a').admin.cluster()).degraded).toBe(true);

    await lts(['store', 'acknowledge', '--store', 'postgres', '--postgres-url', pair.standby.url]);
    await eventually(async () => (await scene.rewindProblems()).length === 0, { everyMs: 500 });
  });

  it('a tracker that has no memory of the former server reports it, and the worker follows', async () => {
    const { scene, pair, failOver } = await start({});
    const tracker = scene.cluster.tracker('a');
    const from = Date.now();
    await scene.beginRuns();
    await pair.lag();
    const until = Date.now();
    await tracker.restart([]);
    await scene.endInGap();
    await tracker.kill();
    await failOver();
    await tracker.start();
    await expectGreaterToken(scene, 'after');
    await expectNoAttemptRepeated(scene);
    await expectProblem(scene, from, until);
  });

  it.runIf(isLongRun)(
    'a tracker that starts after the former primary has come back stays with the new one',
    async () => {
      const { scene, pair, failOver } = await start({});
      await pair.lag();
      await failOver();
      await expectGreaterToken(scene, 'on-the-new');
      await pair.primary.restart();
      await scene.cluster.tracker('a').restart([]);
      const { admin } = await scene.cluster.owner();
      expect((await admin.instances()).map(({ job }) => job?.task_id)).toEqual(['on-the-new']);
      await pair.standby.kill('SIGQUIT');
      await eventually(async () => (await admin.cluster()).store_message.includes('former primary'), { everyMs: 200 });
    },
  );

  it.each<[string, ClusterOptions]>([
    ['its data folder', { registry: 'postgres' }],
    ...sized<[string, ClusterOptions][]>([], [['ZooKeeper', { zookeeper: true }]]),
  ])(
    'a tracker that starts while only the former primary is up waits, and commands fail, because %s knows better',
    async (by, options) => {
      const { scene, pair, failOver } = await start(options);
      const tracker = scene.cluster.tracker('a');
      await pair.lag();
      await failOver();
      await expectGreaterToken(scene, 'on-the-new');
      await tracker.kill();
      if (by === 'ZooKeeper') rmSync(recordOf(scene));
      await pair.standby.kill('SIGQUIT');
      await pair.primary.restart();
      const reversed = pair.url.replace(/@(.+),(.+)\//, '@$2,$1/');
      await tracker.restart(['--postgres-url', reversed]);
      const status = await eventually(async () => {
        const answer = await tracker.admin.cluster();
        return (answer.owned.length > 0 || answer.store_message.includes('former primary')) && answer;
      });
      expect([status.owned, status.store_message]).toEqual([[], expect.stringContaining('lts store adopt')]);
      const { zookeeper } = scene.cluster;
      const store = ['--store', 'postgres', '--data-dir', dataOf(scene)];
      if (zookeeper) store.push('--zookeeper', zookeeper.connect);
      await expectCommandsRefused(scene, [...store, '--postgres-url', pair.primary.url]);
      expect(await runSql(pair.primary.url, "SELECT FROM lts.catalog WHERE kind = 'promotion'")).toEqual([]);
      expect(existsSync(recordOf(scene))).toBe(by !== 'ZooKeeper');
      await pair.standby.restart();
      await expectGreaterToken(scene, 'back-on-the-new');
      expect(await runSql(pair.primary.url, 'SELECT task_id FROM lts.instance')).toEqual([]);
      await tracker.kill();
      await zookeeper?.kill();
      const file = join(dataOf(scene), 'dump');
      expect(await lts(['store', 'backup', '--file', file, ...store, '--postgres-url', pair.url])).toMatchObject({
        code: 0,
      });
    },
  );

  it.runIf(isLongRun)(
    'a tracker with a new data folder and no ZooKeeper refuses a former primary that another has met, until it is adopted',
    async () => {
      const { scene, pair, failOver } = await start({ registry: 'postgres' });
      const tracker = scene.cluster.tracker('a');
      await pair.lag();
      await failOver();
      await expectGreaterToken(scene, 'on-the-new');
      await pair.standby.kill('SIGQUIT');
      await pair.primary.restart();
      // Its commits would wait for the standby that it has lost.
      await runSql(pair.primary.url, "ALTER SYSTEM SET synchronous_standby_names = '*'");
      await runSql(pair.primary.url, 'SELECT pg_reload_conf()');
      const notes = "SELECT FROM lts.catalog WHERE kind = 'promotion'";
      await eventually(async () => (await runSql(pair.primary.url, notes)).length === 1, { what: 'it is noted' });
      await tracker.kill();
      await runSql(pair.primary.url, 'ALTER SYSTEM RESET synchronous_standby_names');
      await runSql(pair.primary.url, 'SELECT pg_reload_conf()');
      rmSync(recordOf(scene));
      await tracker.start();
      const status = await eventually(async () => {
        const answer = await tracker.admin.cluster();
        return (answer.owned.length > 0 || answer.store_message.includes('former primary')) && answer;
      });
      expect([status.owned, status.store_message]).toEqual([[], expect.stringContaining('lts store adopt')]);
      await tracker.kill();
      const store = ['--store', 'postgres', '--postgres-url', pair.url, '--data-dir', dataOf(scene)];
      await expectCommandsRefused(scene, store, true);
      await lts(['store', 'adopt', ...store, '--registry', 'postgres', '--force']);
      await tracker.start();
      await expectGreaterToken(scene, 'on-the-former');
      expect(await runSql(pair.primary.url, 'SELECT task_id FROM lts.instance')).toEqual([
        { task_id: 'on-the-former' },
      ]);
    },
  );

  it.runIf(isLongRun)(
    'a tracker that names only the primary leaves it when another tracker notes a promotion, but not for a command',
    async () => {
      let pair: ReplicaPair | undefined;
      const storeUrl = (primary: Postgres): Promise<string> => Promise.resolve(pair?.url ?? primary.url);
      const scene = await RewindScene.start({ store: 'postgres', partitions: 4, registry: 'postgres', storeUrl });
      const { cluster } = scene;
      const replicas = (pair = await ReplicaPair.start(cluster.postgres as Postgres));
      onTestFinished(() => replicas.stop());
      await replicas.lag();
      await runSql(replicas.standby.url, 'SELECT pg_promote(true, 180)');
      expect((await lts(['store', 'check', '--store', 'postgres', '--postgres-url', replicas.url])).code).toBe(0);
      expect(await runSql(replicas.primary.url, "SELECT FROM lts.catalog WHERE kind = 'promotion'")).toEqual([]);
      await cluster.join('b');
      const { admin } = cluster.tracker('a');
      await eventually(async () => (await admin.cluster()).store_message.includes('former primary'), { everyMs: 200 });
      // Otherwise it would go on naming itself to its callers as the owner of everything.
      await eventually(async () => (await admin.cluster()).registry !== 'CONNECTED', {
        what: 'it leaves the registry',
      });
    },
  );

  it.runIf(isLongRun)(
    'a promoted replica takes over from a primary that still accepts writes once it is adopted by force',
    async () => {
      let pair: ReplicaPair | undefined;
      const storeUrl = (primary: Postgres): Promise<string> => Promise.resolve(pair?.standby.url ?? primary.url);
      const scene = await RewindScene.start({ store: 'postgres', partitions: 4, zookeeper: true, storeUrl });
      const { cluster } = scene;
      const replicas = (pair = await ReplicaPair.start(cluster.postgres as Postgres));
      onTestFinished(() => replicas.stop());
      await replicas.lag();
      await runSql(replicas.standby.url, 'SELECT pg_promote(true, 180)');
      const store = ['--store', 'postgres', '--postgres-url', replicas.standby.url, '--data-dir', dataOf(scene)];
      expect((await lts(['store', 'adopt', '--force', ...store, '--zookeeper', cluster.registry ?? ''])).code).toBe(0);
      await cluster.join('b');
      const { admin } = cluster.tracker('a');
      await eventually(async () => (await admin.cluster()).store_message.includes('former primary'), { everyMs: 200 });
      await expectGreaterToken(scene, 'on-the-new');
      expect(await runSql(replicas.primary.url, 'SELECT task_id FROM lts.instance')).toEqual([]);
    },
  );

  it.runIf(isLongRun)('the cluster goes back to the former primary once that is adopted', async () => {
    const { scene, pair, failOver } = await start({ zookeeper: true });
    const tracker = scene.cluster.tracker('a');
    await pair.lag();
    await failOver();
    await expectGreaterToken(scene, 'on-the-new');
    await tracker.process.stop();
    await pair.standby.kill('SIGQUIT');
    await pair.primary.restart();
    const store = ['--store', 'postgres', '--postgres-url', pair.url, '--data-dir', dataOf(scene)];
    const adopt = ['store', 'adopt', ...store, '--zookeeper', scene.cluster.registry ?? ''];
    await runSql(pair.primary.url, 'ALTER TABLE lts.ownership ADD CONSTRAINT broken CHECK (false) NOT VALID');
    expect([(await lts(adopt)).code === 0, (await lts(['store', 'check', ...store])).code]).toEqual([false, 1]);
    await runSql(pair.primary.url, 'ALTER TABLE lts.ownership DROP CONSTRAINT broken');
    expect((await lts(adopt)).code).toBe(0);
    expect((await lts(['store', 'check', ...store])).code).toBe(0);
    await tracker.start();
    await expectGreaterToken(scene, 'on-the-former');
    expect(await runSql(pair.primary.url, 'SELECT task_id FROM lts.instance')).toEqual([{ task_id: 'on-the-former' }]);
  });

  it.runIf(isLongRun).each(['synchronous', 'that of a shutdown'])(
    'the loss is reported although the last surviving write was %s',
    async (kind) => {
      const { scene, pair, failOver } = await start({});
      const tracker = scene.cluster.tracker('a');
      const from = Date.now();
      if (kind === 'synchronous') await pair.makeSynchronous();
      await expectGreaterToken(scene, 'kept');
      await (kind === 'synchronous' ? tracker.kill() : tracker.process.stop());
      await pair.lag();
      const until = Date.now();
      await runSql(pair.primary.url, 'ALTER SYSTEM RESET synchronous_standby_names');
      await runSql(pair.primary.url, 'SELECT pg_reload_conf()');
      await tracker.start();
      await scene.submit('lost', { trigger_time: Date.now() + 3_600_000 });
      await tracker.kill();
      await failOver();
      await tracker.start();
      await expectProblem(scene, from, until, kind === 'synchronous' ? 'critical' : 'warning');
      expect((await tracker.admin.instances()).map(({ job }) => job?.task_id)).toEqual(['kept']);
    },
  );

  it.runIf(isLongRun)('a tracker leaves a primary that is still running', async () => {
    const { scene, pair } = await start({ registry: 'postgres' });
    const from = Date.now();
    await expectGreaterToken(scene, 'before');
    await pair.lag();
    const until = Date.now();
    await expectGreaterToken(scene, 'lost');
    await runSql(pair.standby.url, 'SELECT pg_promote(true, 180)');
    await expectProblem(scene, from, until);
    await expectGreaterToken(scene, 'after');
    const stored = await runSql(pair.standby.url, 'SELECT task_id FROM lts.instance ORDER BY seq');
    expect(stored).toEqual([{ task_id: 'before' }, { task_id: 'after' }]);
  });

  it.runIf(isLongRun)('a tracker does not follow a pooler back to the former primary', async () => {
    const { scene, pair, route, failOver } = await start({}, true);
    const { admin } = scene.cluster.tracker('a');
    await pair.lag();
    await failOver();
    await expectGreaterToken(scene, 'on-the-new');
    await pair.primary.restart();
    route?.redirect(pair.primary.port);
    await pair.standby.kill('SIGQUIT');
    await eventually(async () => (await admin.cluster()).store_message.includes('former primary'), { everyMs: 200 });
    expect(await runSql(pair.primary.url, "SELECT FROM lts.catalog WHERE kind = 'rewind'")).toEqual([]);
    rmSync(recordOf(scene));
    await pair.standby.restart();
    route?.redirect(pair.standby.port);
    await pair.primary.kill('SIGQUIT');
    await expectGreaterToken(scene, 'back-on-the-new');
    expect(existsSync(recordOf(scene))).toBe(true);
  });

  it('a run whose parts were lost adds them again, and sums up all of them once', async () => {
    const { scene, pair, failOver } = await start({});
    const { cluster } = scene;
    const { admin } = cluster.tracker('a');
    const [sums, parts] = [cluster.gate('sums'), cluster.gate('parts')];
    await scene.submit('sum', { type: 'sum', payload: sums.path, ext_params: { partsGate: parts.path } });
    const { instance_id: parent } = await scene.until('sum', ({ attempt }) => attempt === 1);
    await pair.lag();
    sums.open();
    await eventually(
      async () => (await admin.instances({ parent, states: ['INSTANCE_STATE_EXECUTING'] })).length === 3,
    );
    await failOver();
    await scene.until('sum', ({ attempt, ended_at }) => attempt > 1 || ended_at > 0);
    await expectGreaterToken(scene, 'after');
    parts.open();
    expect((await scene.ended('sum')).state).toBe('INSTANCE_STATE_SUCCEEDED');
    expect(readFileSync(sums.path, 'utf8')).toBe('3\n');
  });
});

it('names a missing synchronous standby; a restart and a synchronous failover lose nothing and are no problem', async () => {
  const { scene, pair, failOver } = await start({ trackers: 2 });
  const { cluster, load } = scene;
  const workGoesOn = async (): Promise<void> => {
    const ran = cluster.witness.ends().length;
    await eventually(() => cluster.witness.ends().length > ran + 30, { what: 'work goes on' });
  };
  await pair.makeSynchronous();
  await pair.standby.kill('SIGQUIT');
  for (const { admin } of cluster.trackers)
    await eventually(
      async () => {
        const { store, store_message: message } = await admin.cluster();
        return store === 'AWAY' && message.includes('commits wait for a synchronous standby, and none is connected');
      },
      { everyMs: 200 },
    );
  await pair.standby.restart();

  load.receive();
  load.start(30, () => ({ on_worker_loss: 'FAIL' }));
  await workGoesOn();
  await pair.primary.kill('SIGQUIT');
  await pair.primary.restart();
  await workGoesOn();
  await failOver();
  await workGoesOn();
  expect(await conclude(cluster, load)).toEqual([]);
  expect(await (await cluster.owner()).admin.instances({ states: ['INSTANCE_STATE_LOST'] })).toEqual([]);
  expect((await cluster.tracker('a').admin.cluster()).store_warnings.map(({ reason }) => reason)).not.toContain(
    'STORE_REWOUND',
  );
});
