/** A gateway, a worker and the command of this release, started too early at a real JobTracker of the previous one. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../kit/eventually.ts';
import { lastingPort } from '../kit/ports.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import { buildRelease } from './build-release.ts';
import { Release } from './release.ts';

const [old, current] = [new Release(buildRelease('3089d245')), new Release()];

it('a JobTracker of 0.25.0 carries out no call, and the kept job runs once after its upgrade', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-older-server-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const start = (release: Release, service: string, ...options: string[]): ServiceProcess => {
    const started = release.start(service, '--data-dir', join(folder, service), ...options);
    onTestFinished(async () => {
      await started.stop();
    });
    return started;
  };
  const [address, effects, runners] = [
    `127.0.0.1:${await lastingPort()}`,
    join(folder, 'effects'),
    join(folder, 'r.mjs'),
  ];
  writeFileSync(effects, '');
  writeFileSync(
    runners,
    `import { appendFileSync } from 'node:fs'; export default ({ job }) => appendFileSync(${JSON.stringify(effects)}, job.taskId + '\\n');`,
  );
  const tracker = start(old, 'job-tracker', '--listen', address);
  await tracker.address();
  const gateway = await start(current, 'job-client', '--listen', '127.0.0.1:0', '--trackers', address).address();
  const worker = start(current, 'task-tracker', '--trackers', address, '--group', 'g', '--runners', runners);
  const submit = (task: string, target: string): string[] => [
    'job',
    'submit',
    '--group',
    'g',
    '--task-id',
    task,
    '--target',
    target,
  ];
  const cause = `the server at ${address} is older than this release`;

  expect((await current.lts(...submit('refused', address))).err).toContain(cause);
  expect((await current.lts('queue', 'list', '--target', gateway)).err).toContain(cause);
  expect(await current.json(...submit('kept', gateway))).toMatchObject({ outcome: 'SUBMIT_OUTCOME_STORED_LOCALLY' });
  await eventually(() => worker.output.includes(cause));
  expect(await old.json('job', 'list', '--target', address)).toEqual([]);

  await tracker.stop();
  start(current, 'job-tracker', '--listen', address);
  await eventually(() => readFileSync(effects, 'utf8') !== '');
  expect(readFileSync(effects, 'utf8')).toBe('kept\n');
});
