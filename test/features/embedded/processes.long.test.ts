import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { outsideProject } from '../../harness/deploy/outside-project.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const urlOf = (file: string): string => new URL(`../../../services/embedded/${file}`, import.meta.url).href;

function projectWith(files: Record<string, string>): string {
  const project = outsideProject();
  onTestFinished(() => project.remove());
  project.write(files);
  return project.folder;
}

/** Starts `lts standalone` in a folder. Returns a client of it. */
async function standalone(folder: string, ...words: string[]): Promise<JobClient> {
  const free = ['--listen', '127.0.0.1:0', '--tracker-listen', '127.0.0.1:0', '--console-listen', 'none'];
  const server = new ServiceProcess(['standalone', ...free, ...words], {}, packageRoot, folder);
  onTestFinished(() => server.kill());
  await server.says('Ctrl+C');
  const tracker = /\(workers\)\s+(\S+)/.exec(server.output)?.[1] ?? '';
  const client = new JobClient({ trackers: [tracker] });
  onTestFinished(() => client.close());
  return client;
}

it('lts standalone takes over the folder of a killed application, with its running job and its schedule', async () => {
  const folder = projectWith({
    'runners.mjs': `export const runners = { default: ({ attempt }) => 'attempt ' + attempt };`,
    'app.mjs': `import { Scheduler } from '${urlOf('index.js')}';
      const hangs = () => new Promise(() => console.log('running'));
      const { client } = await Scheduler.start({ dataDir: 'data', workers: { shop: hangs } });
      await client.submit({ task_id: 'nightly', node_group: 'shop', cron_expression: '0 2 1 1 *' });
      await client.submit({ task_id: 'bill', node_group: 'shop' });`,
  });
  const app = spawn(process.execPath, ['app.mjs'], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
  await once(app.stdout, 'data');
  app.kill('SIGKILL');
  await once(app, 'exit');
  const client = await standalone(folder, '--group', 'shop', '--runners', 'runners.mjs');
  await eventually(async () => (await client.get({ task_id: 'bill', node_group: 'shop' })).message === 'attempt 2');
  expect((await client.schedules.list()).schedules).toHaveLength(1);
});

it.each([
  ['index.js', 'Scheduler', `Scheduler.start({ dataDir: 'data', ...options })`, 'drain', ['app.mjs', 'data']],
  ['testing.js', 'testScheduler', 'testScheduler(options)', 'close', ['app.mjs']],
])('a process ends by itself after the scheduler of %s, which has opened no port', (file, name, start, end, left) => {
  const folder = projectWith({
    'app.mjs': `import { ${name} } from '${urlOf(file)}';
      const options = { workers: { g: () => 'done' }, nodeGroup: 'shop' };
      const lts = await ${start};
      lts.client.onResult(() => {});
      await lts.client.submit({ task_id: 'often', node_group: 'g', repeat_interval: 1000, repeat_count: -1 });
      const waiting = lts.client.run({ task_id: 'never', node_group: 'none' }).catch((error) => error.reason);
      const { message } = await lts.client.run({ task_id: 't', node_group: 'g', workflow: { steps: [{ name: 'a', job: {} }] } });
      const sockets = process.report.getReport().libuv.filter(({ type }) => type === 'tcp');
      await lts.${end}();
      console.log(message, sockets.length, await waiting);`,
  });
  const options = { cwd: folder, env: { TMPDIR: folder }, encoding: 'utf8', timeout: 300_000 } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, ['app.mjs'], options);
  expect({ status, stdout, stderr }).toEqual({
    status: 0,
    stdout: expect.stringMatching(/done.* 0 CANCELLED\n$/),
    stderr: '',
  });
  expect(readdirSync(folder)).toEqual(left);
});

it('a worker with --no-disk writes nothing, and delivers its result and log after an absence of the tracker', async () => {
  const server = projectWith({});
  const folder = projectWith({
    'runners.mjs': `import { once } from 'node:events';
      export const runners = { default: async ({ log, attempt }) => {
        const resumed = once(process, 'SIGUSR2');
        console.log('begun');
        await resumed;
        log.info('while away');
        console.log('ended');
        return 'attempt ' + attempt;
      } };`,
  });
  const listen = `127.0.0.1:${await lastingPort()}`;
  const startTracker = async (): Promise<ServiceProcess> => {
    const tracker = new ServiceProcess(
      ['job-tracker', '--listen', listen, '--lost-after', '10m'],
      {},
      packageRoot,
      server,
    );
    onTestFinished(() => tracker.kill());
    await tracker.address();
    return tracker;
  };
  const first = await startTracker();
  const words = ['task-tracker', '--no-disk', '--group', 'g', '--trackers', listen, '--runners', 'runners.mjs'];
  const worker = new ServiceProcess(words, {}, packageRoot, folder);
  onTestFinished(() => worker.kill());
  const client = new JobClient({ trackers: [listen], submitTimeout: 120_000 });
  onTestFinished(() => client.close());
  const { instance_id } = await client.submit({ task_id: 't', node_group: 'g' });
  await worker.says('begun');
  first.kill();
  await first.exited();
  process.kill(worker.pid, 'SIGUSR2');
  await worker.says('ended');
  await startTracker();
  await eventually(async () => (await client.get({ instance_id })).message === 'attempt 1');
  await eventually(async () =>
    (await lts(['job', 'logs', instance_id, '--target', listen])).out.includes('while away'),
  );
  expect(await worker.stop()).toBe(0);
  expect(readdirSync(folder)).toEqual(['runners.mjs']);
});

it('a test scheduler works under the mock timers of node:test that begin before its first start', () => {
  const folder = projectWith({
    'app.mjs': `import { mock } from 'node:test';
      import { testScheduler } from '${urlOf('testing.js')}';
      mock.timers.enable();
      const lts = await testScheduler({ workers: { g: () => 'done' }, now: 1000 });
      const { instance_id } = await lts.client.submit({ task_id: 't', node_group: 'g', trigger_time: 5000 });
      await lts.advance('1m');
      console.log((await lts.client.get({ instance_id })).message);
      await lts.close();`,
  });
  const { status, stdout } = spawnSync(process.execPath, ['app.mjs'], {
    cwd: folder,
    encoding: 'utf8',
    timeout: 300_000,
  });
  expect({ status, stdout }).toEqual({ status: 0, stdout: 'done\n' });
});

it('a process ends by itself if its scheduler is drained at once or fails to start', () => {
  const folder = projectWith({
    'app.mjs': `import { Scheduler } from '${urlOf('index.js')}';
      const lts = await Scheduler.start({ dataDir: 'data' });
      await Promise.all([lts.drain(), lts.closed]);
      await Scheduler.start({ dataDir: 'data', workers: { g: {} } }).catch((error) => console.log(error.reason));`,
  });
  const { status, stdout } = spawnSync(process.execPath, ['app.mjs'], {
    cwd: folder,
    encoding: 'utf8',
    timeout: 300_000,
  });
  expect({ status, stdout }).toEqual({ status: 0, stdout: 'CONFIG_INVALID\n' });
});
