import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

/** The sample plays two days before it serves. */
const historyTimeoutMs = 900_000;

const hourMs = 3_600_000;

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lts-sample-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function start(folder: string, ...flags: string[]): ServiceProcess {
  const ports = ['--listen', '--tracker-listen', '--console-listen'].flatMap((flag) => [flag, '127.0.0.1:0']);
  const suite = new ServiceProcess(['standalone', '--data-dir', folder, ...ports, ...flags]);
  onTestFinished(() => suite.kill());
  return suite;
}

async function json<T>(target: string, ...words: string[]): Promise<T> {
  return JSON.parse((await lts([...words, '-o', 'json', '--target', target])).out) as T;
}

it('has two days of history after a start that was killed, and keeps them over a restart', async () => {
  const folder = newFolder();
  const killed = start(folder, '--sample');
  await eventually(() => existsSync(join(folder, 'sample.unfinished/queue.db')));
  killed.kill();
  await killed.exited();

  const hourly = ['job', 'list', '--group', 'shop', '--task-id', 'remove-old-files', '--limit', '100'];
  const first = start(folder, '--sample');
  const runs = await json<{ instance_id: string; ended_at: number }[]>(
    await first.address(historyTimeoutMs),
    ...hourly,
  );
  expect(runs.length).toBeGreaterThanOrEqual(48);
  expect(systemClock.now() - (runs.at(-1)?.ended_at ?? 0)).toBeGreaterThan(47 * hourMs);
  expect(await first.stop()).toBe(0);
  expect(readdirSync(folder)).toEqual(['sample']);

  const target = await start(folder, '--sample', '--lost-after', '1s', '--shutdown-grace', '1s').address();
  expect((await json<typeof runs>(target, ...hourly)).at(-1)).toEqual(runs.at(-1));
  // The group without a worker is a problem only when the grace time is over, in which gone workers would be found too.
  // On a busy machine the other groups have no worker yet at that time.
  const kinds = await eventually(async () => {
    const found = (await json<{ kind: string }[]>(target, 'problem', 'list')).map(({ kind }) => kind);
    return found.filter((kind) => kind === 'NO_WORKER').length === 1 && found;
  });
  expect(kinds.filter((kind) => kind !== 'TRACKER_SLOW')).toEqual([
    'NO_WORKER',
    'PERIOD_OPEN',
    'SCHEDULE_FAILING',
    'APPROVAL_WAITS',
  ]);
});

it('runs with an access folder', async () => {
  const folder = newFolder();
  await lts(['access', 'init', '--dir', join(folder, 'access')]);
  const target = await start(folder, '--sample', '--access', join(folder, 'access')).address(historyTimeoutMs);
  const job = ['--task-id', 'hello', '--group', 'shop', '--type', 'echo', '--payload', 'world', '--wait'];
  const { out } = await lts(['job', 'submit', ...job, '--target', target, '--access', join(folder, 'access/admin')]);
  expect(out).toContain('SUCCEEDED');
});

it('refuses to fill a database', async () => {
  const suite = start(newFolder(), '--sample', '--store', 'postgres', '--postgres-url', 'postgres://127.0.0.1:1/none');
  expect(await suite.exited()).toBe(78);
});
