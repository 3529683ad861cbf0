// ZooKeeper checks the ACL of `exists` since 3.8.4 and 3.9.2, which the installed release may predate.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ACL, createClient, CreateMode, type Failure, Id, Permission } from 'node-zookeeper-client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { buildTimeoutMs, maven } from '../../harness/libraries/jars.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-zk-closed-'));
const sessionMs = 4_000;
/** The newest release, and two libraries that its server needs but does not bring. */
const artifacts = [
  ['org.apache.zookeeper', 'zookeeper', '3.10.0'],
  ['io.dropwizard.metrics', 'metrics-core', '4.2.40'],
  ['org.xerial.snappy', 'snappy-java', '1.1.10.13'],
];
let zookeeper: ZooKeeperServer;

async function downloadZooKeeper(): Promise<string> {
  const coordinates = ([group, name, version]: string[]): string =>
    `<groupId>${group}</groupId><artifactId>${name}</artifactId><version>${version}</version>`;
  const dependencies = artifacts.map((each) => `<dependency>${coordinates(each)}</dependency>`).join('');
  writeFileSync(
    join(folder, 'pom.xml'),
    `<project><modelVersion>4.0.0</modelVersion>${coordinates(['test', 'test', '1'])}<dependencies>${dependencies}</dependencies></project>`,
  );
  await maven(folder, 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies');
  return join(folder, 'target/dependency/*');
}

/** Leaves only `/shop` and `/teams/shop` open. */
async function closeFolders(): Promise<void> {
  const client = createClient(zookeeper.connect, { sessionTimeout: 10_000, spinDelay: 100, retries: 5 });
  const call = (send: (done: (error: Failure) => void) => void): Promise<void> =>
    new Promise((resolve, reject) => send((error) => (error ? reject(error) : resolve())));
  client.connect();
  try {
    for (const path of ['/shop', '/teams', '/teams/shop'])
      await call((done) => client.create(path, Buffer.alloc(0), CreateMode.PERSISTENT, done));
    const closed = [new ACL(Permission.READ, new Id('digest', 'admin:unknown'))];
    for (const path of ['/teams', '/']) await call((done) => client.setACL(path, closed, -1, done));
    await expect(call((done) => client.exists('/', undefined, done))).rejects.toMatchObject({ name: 'NO_AUTH' });
  } finally {
    client.close();
  }
}

beforeAll(async () => {
  zookeeper = await ZooKeeperServer.start({ tickMs: 500, classPath: await downloadZooKeeper() });
  await closeFolders();
}, buildTimeoutMs);

afterAll(async () => {
  await zookeeper.stop();
  rmSync(folder, { recursive: true, force: true });
});

it.each(['/shop', '/teams/shop'])('a standby takes over with rights only in %s', async (chroot) => {
  expect(await zookeeper.tell('srvr')).toContain('version: 3.10.');
  const env = { LTS_ZOOKEEPER: zookeeper.connect + chroot, LTS_DATA_DIR: mkdtempSync(join(folder, 'data')) };
  const start = (...words: string[]): ServiceProcess => {
    const service = new ServiceProcess(words, env);
    onTestFinished(async () => {
      service.kill();
      await service.exited();
    });
    return service;
  };
  const startTracker = (): ServiceProcess =>
    start('job-tracker', '--listen', '127.0.0.1:0', '--session-timeout', `${sessionMs}ms`);
  const first = startTracker();
  await first.says('owner.taken');
  const second = startTracker();
  await second.says('registry.connected');
  start('task-tracker', '--group', 'g', '--runners', join(packageRoot, 'dist/services/standalone/sample-runners.js'));
  const client = new JobClient({ gateway: await start('job-client', '--listen', '127.0.0.1:0').address() });
  onTestFinished(() => client.close());
  const run = async (payload: string): Promise<string> =>
    (await client.run({ task_id: payload, node_group: 'g', type: 'echo', payload })).message;
  expect(await run('before')).toBe('before');

  // Only the answers to probes keep a session beyond its timeout.
  await systemClock.sleep(sessionMs);
  first.kill();
  await second.says('owner.taken');
  expect(await run('after')).toBe('after');
});
