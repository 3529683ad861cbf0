/** Nodes of 0.22.0 beside the job settings that they do not know. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../kit/eventually.js';
import type { Ended } from '../kit/lts.js';
import { buildRelease } from './build-release.js';
import { Release } from './release.js';

const [old, current] = [new Release(buildRelease('f7e2bae0')), new Release()];
const archive = `--program pwd --archive http://127.0.0.1/a --archive-hash ${'a'.repeat(64)}`;
const loads = '--program pwd --shards 2 --allocation balanced --loads 2';

/** Starts a tracker and the agent `a`, and returns the current command for a task. */
async function start(ofTracker: Release, ofAgent: Release): Promise<(task: string, line: string) => Promise<Ended>> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-older-'));
  const tracker = ofTracker.start('job-tracker', '--listen', '127.0.0.1:0', '--data-dir', folder);
  const address = await tracker.address();
  const agent = ofAgent.start(
    ...`agent --trackers ${address} --group g --node-id a --allow-programs pwd --data-dir`.split(' '),
    folder,
  );
  onTestFinished(async () => {
    for (const service of [agent, tracker]) await service.stop();
    rmSync(folder, { recursive: true });
  });
  const lts = (task: string, line: string): Promise<Ended> =>
    current.lts(...`${line} --task-id ${task} --group g --target ${address}`.split(' '));
  await eventually(async () => (await lts('first', 'job submit --program pwd --wait')).code === 0);
  expect(
    await lts('balanced', 'job submit --program pwd --shards 2 --allocation balanced --wait --wait-timeout 1m'),
  ).toMatchObject({
    code: 0,
  });
  return lts;
}

it('a tracker of 0.22.0 takes none of them', async () => {
  const lts = await start(old, current);
  for (const options of [
    archive,
    loads,
    '--shards 2 --allocation custom',
    '--stream-threads 2',
    '--cron @reboot',
    '--cron @daily;@hourly',
  ]) {
    const { out, err } = await lts('t', `job submit ${options}`);
    expect(out + err).toMatch(/0\.23\.0|cron expression/);
  }
  await lts('t', 'job submit --cron @yearly --program pwd');
  expect(await lts('t', 'schedule update --set-env A=1')).toMatchObject({ code: 0 });
  expect((await lts('t', 'schedule trigger --node a')).err).toContain('UNSUPPORTED');
});

it('an agent of 0.22.0 gets only what it can run', async () => {
  const lts = await start(current, old);
  for (const [task, options] of Object.entries({ archive, loads })) {
    await lts(task, `job submit ${options}`);
    expect((await lts(task, 'job explain')).out).toContain('lts.can:');
  }
  await lts('t', 'job submit --cron @reboot --program pwd');
  await eventually(async () => (await lts('t', 'job list')).out.includes('SUCCEEDED'));
  expect(await lts('t', 'schedule trigger --node a --wait')).toMatchObject({ code: 0 });
});
