import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { startTracker, startTrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

function start(...words: string[]): ServiceProcess {
  const folder = mkdtempSync(join(tmpdir(), 'lts-warnings-'));
  const service = new ServiceProcess([...words, '--data-dir', folder]);
  onTestFinished(async () => {
    await service.stop();
    rmSync(folder, { recursive: true });
  });
  return service;
}

it('a gateway is not ready while its tracker refuses jobs for a full disk', async () => {
  const services = await startTrackerAndGateway(['--disk-reserve', '1000TB']);
  onTestFinished(() => services.stop());
  const check = async (): Promise<number> =>
    (await lts(['node', 'check', '--ready', '--target', services.gatewayAddress])).code;
  await eventually(async () => (await check()) === 1, { everyMs: 200, what: 'the gateway is not ready' });
  const submit = ['job', 'submit', '--task-id', 't', '--group', 'g', '--target', services.gatewayAddress];
  expect((await lts(submit)).err).toContain('DISK_LOW');
  await services.tracker.stop();
  await start('job-tracker', '--listen', services.trackerAddress).address();
  await services.gateway.says(/stream.connected[^]*stream.connected/);
  await eventually(async () => (await check()) === 0, { everyMs: 200, what: 'the gateway is ready again' });
});

it('lts cluster warns while two workers of a group have one node id', async () => {
  const tracker = await startTracker();
  onTestFinished(() => tracker.stop());
  const runners = join(packageRoot, 'dist/services/standalone/sample-runners.js');
  const options = ['--node-id', 'web-1', '--trackers', tracker.address, '--runners', runners];
  const [first, second] = ['g', 'g', 'other'].map((group) => start('task-tracker', '--group', group, ...options));
  const shown = async (): Promise<string> => (await lts(['cluster', '--target', tracker.address])).out;
  await eventually(async () => (await shown()).includes('NODE_ID_SHARED'), { everyMs: 200 });
  for (const text of ['web-1 in group g', `process ${first?.pid}`, `process ${second?.pid}`])
    expect(await shown()).toContain(text);
  await second?.stop();
  expect(await shown()).not.toContain('NODE_ID_SHARED');
});

it('the first command that reaches a starting tracker succeeds', async () => {
  const address = `127.0.0.1:${await lastingPort()}`;
  start('job-tracker', '--listen', address);
  const first = await eventually(
    async () => {
      const ended = await lts(['job', 'submit', '--task-id', 't', '--group', 'g', '--target', address]);
      // The check for a free port listens for a moment, and resets a connection that it gets.
      return /nothing answers|it closes the connection/.test(ended.err) ? undefined : ended;
    },
    { everyMs: 1 },
  );
  expect(first).toMatchObject({ code: 0 });
});
