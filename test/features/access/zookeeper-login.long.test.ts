import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient, type ZooKeeperClient } from 'node-zookeeper-client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-zk-login-'));
const login = 'lts:s3cret:ü';
const listen = ['--listen', '127.0.0.1:0'];
const noAuth = -102;
let zookeeper: ZooKeeperServer;

beforeAll(async () => {
  zookeeper = await ZooKeeperServer.start({ requiresLogin: true });
});

afterAll(async () => {
  await zookeeper.stop();
  rmSync(folder, { recursive: true, force: true });
});

function start(given: string | undefined, ...words: string[]): ServiceProcess {
  const file = join(mkdtempSync(join(folder, 'l')), 'login');
  writeFileSync(file, `${given}\n`);
  const env = { LTS_ZOOKEEPER: zookeeper.connect, LTS_DATA_DIR: folder, ...(given && { LTS_ZOOKEEPER_LOGIN: file }) };
  const service = new ServiceProcess(words, env);
  onTestFinished(async () => {
    service.kill();
    await service.exited();
  });
  return service;
}

function connect(given: string): Promise<ZooKeeperClient> {
  const client = createClient(zookeeper.connect, { sessionTimeout: 5_000, spinDelay: 100, retries: 5 });
  client.addAuthInfo('digest', Buffer.from(given));
  client.connect();
  onTestFinished(() => client.close());
  // An earlier request would overtake the login.
  return new Promise((resolve) => client.on('connected', () => resolve(client)));
}

/** Returns the children of a node, or the code of the error. */
const children = (client: ZooKeeperClient, path: string): Promise<string[] | number> =>
  new Promise((resolve) => client.getChildren(path, undefined, (error, names) => resolve(error?.code ?? names)));

it('all services log in, again after a restart of ZooKeeper, and no other user can read a node of theirs', async () => {
  const first = start(login, 'job-tracker', ...listen);
  await first.says('owner.taken');
  const second = start(login, 'job-tracker', ...listen);
  await second.address();
  const runners = join(packageRoot, 'dist/services/standalone/sample-runners.js');
  start(login, 'task-tracker', '--group', 'g', '--runners', runners);
  const client = new JobClient({ gateway: await start(login, 'job-client', ...listen).address() });
  onTestFinished(() => client.close());
  const run = async (payload: string): Promise<string> =>
    (await client.run({ task_id: payload, node_group: 'g', type: 'echo', payload })).message;
  expect(await run('before')).toBe('before');

  await zookeeper.kill();
  await zookeeper.restart();
  first.kill();
  expect(await run('after')).toBe('after');

  const [own, other] = [await connect(login), await connect('other:password')];
  const paths = ['/lts'];
  for (const path of paths) {
    paths.push(...((await children(own, path)) as string[]).map((name) => `${path}/${name}`));
    expect([path, await children(other, path)]).toEqual([path, noAuth]);
  }
  for (const part of ['members/job-tracker/', 'elections/job-tracker/', 'documents/assignment'])
    expect(paths.join()).toContain(part);
  expect(first.output + second.output).not.toContain('s3cret');
});

it.each([
  [undefined, 'the server requires a login; set --zookeeper-login'],
  ['lts:wrong', 'check --zookeeper-login'],
  ['no-password', 'must have the form user:password'],
])('a tracker with the login %s owns nothing, and says why', async (given, why) => {
  const tracker = start(given, 'job-tracker', ...listen);
  await tracker.says(why);
  expect(tracker.logged('owner.taken')).toEqual([]);
});
