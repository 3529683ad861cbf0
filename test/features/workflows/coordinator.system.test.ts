// System parts: none.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Poller, pollUntilEnd } from '../../harness/one-process/poller.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true, settings: { maxCoordinated: '1', allowPrograms: 'sh' } }));
afterAll(() => suite.stop());

const job = { type: 'resize' };
const flow = { workflow: { steps: [{ name: 'a', job }] } };
const explains = (id: string, text: string): Promise<boolean> =>
  eventually(async () => (await suite.lts('job', 'explain', id)).includes(text), { what: `explain says ${text}` });

it('the shared coordinator is no master and no worker, and runs no script', async () => {
  const done = pollUntilEnd(suite.trackerAddress, 'plain');
  const script = await suite.submit('script', { node_group: 'plain', script: { program: 'sh' } });
  expect(stateOf(await suite.run('flow', { node_group: 'plain', ...flow }))).toBe('SUCCEEDED');
  const all = await suite.run('all', { node_group: 'plain', ...job, sharding: { broadcast: true } });
  expect([all.message, done.length]).toEqual(['1 of 1 shards succeeded', 2]);
  await explains(script, 'the connected worker has no runner for type lts.script');
  const nodes = JSON.parse(await suite.lts('node', 'list', '-o', 'json')) as { coordinator: boolean }[];
  expect(nodes.filter(({ coordinator }) => coordinator)).toMatchObject([{ node_group: 'plain', master: false }]);
  expect(JSON.parse(await suite.lts('queue', 'list', '-o', 'json'))).toContainEqual(
    expect.objectContaining({ node_group: 'plain', workers: 1 }),
  );
});

it('beyond its limit runs stay READY, while the steps of begun ones go on', async () => {
  const me = new Poller(suite.consoleUrl, 'full', 'me');
  const nested = { node_group: 'full', workflow: { steps: [{ name: 'inner', job: flow }] } };
  const ids = [await suite.submit('first', nested), await suite.submit('second', nested)];
  const task = await me.take({ lease: '1h' });
  await explains(ids[1] ?? '', '--max-coordinated');
  await me.end(task, 'SUCCESS');
  await me.end(await me.take({ lease: '1h' }), 'SUCCESS');
  for (const id of ids) expect(stateOf(await suite.ended(id))).toBe('SUCCEEDED');
});

it('never cuts a type that a Node.js worker has offered, also while that is away', async () => {
  let hooks = 0;
  const options = {
    nodeGroup: 'mixed',
    runners: {
      resize: {
        run: () => '',
        before: () => {
          hooks++;
        },
      },
    },
  };
  await suite.startWorker('node', options);
  await suite.stopWorkers('node');
  pollUntilEnd(suite.trackerAddress, 'mixed');
  const sharded = { node_group: 'mixed', sharding: { count: 2 } };
  const id = await suite.submit('own', { ...sharded, ...job });
  expect(stateOf(await suite.run('other', { ...sharded, type: 'crop' }))).toBe('SUCCEEDED');
  await explains(id, 'lts agent --group mixed --cut resize');
  await suite.startWorker('node', options);
  expect([stateOf(await suite.ended(id)), hooks]).toEqual(['SUCCEEDED', 1]);
});

it('an agent with work:PATTERN keeps to its groups, and a step elsewhere waits for the setting', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-agent-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const access = join(folder, 'access');
  await createAccess(access, { narrow: 'work:py-*' });
  const wide = ['--name', 'wide', '--role', 'work:py-*', '--role', 'submit:demo', '--out', join(access, 'wide')];
  expect((await lts(['token', 'create', '--authority', join(access, 'authority'), ...wide])).code).toBe(0);
  const free = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: 'none', coordinate: 'none' };
  const { values } = loadSettings(standaloneSettings, { flags: { ...free, dataDir: folder, access }, env: {} });
  const servers = await startStandalone(values, { log: silentLogger });
  onTestFinished(() => servers.drain());
  const client = new JobClient({ gateway: servers.address, access: join(access, 'admin'), submitTimeout: 120_000 });
  onTestFinished(() => client.close());
  const startAgent = (token: string, ...flags: string[]): ServiceProcess => {
    const own = ['--access', join(access, token), '--data-dir', join(folder, token), ...flags];
    const agent = new ServiceProcess(['agent', '--coordinate', 'py-*', '--trackers', servers.trackerAddress, ...own]);
    onTestFinished(() => agent.kill());
    return agent;
  };
  const done = ['py-a', 'go'].map((group) => pollUntilEnd(servers.trackerAddress, group, join(access, 'worker')));
  const narrow = startAgent('narrow');
  await client.submit({ task_id: 't', node_group: 'go', ...flow });
  const steps = [...flow.workflow.steps, { name: 'mail', after: 'a', job: { node_group: 'demo', type: 'echo' } }];
  const { instance_id: parent } = await client.submit({ task_id: 't', node_group: 'py-a', workflow: { steps } });
  await client.run({ task_id: 'own', node_group: 'py-a', ...flow });
  expect(JSON.stringify(await client.explain(parent))).toContain('--cross-group-steps');
  const check = ['node', 'check', '--self', '--ready', '--data-dir', join(folder, 'narrow')];
  await eventually(async () => (await lts(check)).code === 0);
  await narrow.stop();
  startAgent('wide', '--cross-group-steps');
  expect([stateOf(await client.wait(parent)), done]).toEqual(['SUCCEEDED', [['a', 'a'], []]]);
});
