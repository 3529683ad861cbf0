import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawn } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';

// The real command against a real tracker.

const folder = mkdtempSync(join(tmpdir(), 'lts-wait-'));
let tracker: ServiceProcess;
let target = '';
let worker: TaskTracker | undefined;

beforeAll(async () => {
  tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'tracker')]);
  target = await tracker.address();
}, 30_000);

afterAll(async () => {
  await worker?.drain(0);
  tracker.kill();
  rmSync(folder, { recursive: true, force: true });
});

function lts(...args: string[]): { out: string; err: string; code: number | null } {
  const seen: { out: string; err: string; code: number | null } = { out: '', err: '', code: null };
  const child = spawn(process.execPath, [join(packageRoot, 'dist/services/cli/main.js'), ...args], {
    env: { PATH: process.env['PATH'], LTS_TARGET: target },
    timeout: 60_000,
  });
  child.stdout.setEncoding('utf8').on('data', (text: string) => (seen.out += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (seen.err += text));
  child.once('close', (code) => (seen.code = code));
  return seen;
}

const fails = (): never => {
  throw new Error('not now');
};

describe('lts job submit --wait', () => {
  it('prints why the job does not start, each cause once, and only to stderr', async () => {
    const wait = lts('job', 'submit', '--task-id', 't', '--group', 'g', '--type', 'rare', '--wait', '-o', 'json');
    await eventually(() => wait.err.includes('NO_WORKER'));
    const id = /^waiting for (\S+) …\n/.exec(wait.err)?.[1] ?? '';
    worker = new TaskTracker({
      trackers: [target],
      nodeGroup: 'g',
      runners: { other: fails },
      workThreads: 1,
      dataDir: join(folder, 'worker'),
    });
    await worker.start();
    await eventually(() => wait.err.includes('NO_RUNNER'));
    expect([wait.code, wait.out]).toEqual([null, '']);
    const cancelled = lts('job', 'cancel', id);
    await eventually(() => wait.code !== null && cancelled.code !== null);
    expect(wait.err.trimEnd().split('\n')).toEqual([
      `waiting for ${id} …`,
      `${id} has not begun: NO_WORKER: no worker of group g is connected; start one: lts task-tracker --group g --runners <file>`,
      `${id} has not begun: NO_RUNNER: the connected worker has no runner for type rare, only: other; start one that has it`,
    ]);
    expect(JSON.parse(wait.out)).toMatchObject({ instance_id: id, state: 'INSTANCE_STATE_CANCELLED' });
  }, 90_000);

  it('says that the gateway keeps the job on its disk while no tracker answers, and continues to wait', async () => {
    const port = await lastingPort();
    const data = (name: string): string[] => ['--data-dir', join(folder, name)];
    const gateway = new ServiceProcess([
      ...['job-client', '--listen', '127.0.0.1:0', '--submit-timeout', '100ms'],
      ...['--trackers', `127.0.0.1:${port}`, ...data('gateway')],
    ]);
    const at = ['--target', await gateway.address()];
    const wait = lts('job', 'submit', '--task-id', 'stored', '--group', 'g', '--type', 'rare', '--wait', ...at);
    await eventually(() => wait.err.includes('has not begun: STORED_LOCALLY: the gateway keeps it on its disk'));
    const late = new ServiceProcess(['job-tracker', '--listen', `127.0.0.1:${port}`, ...data('late')]);
    await eventually(() => wait.err.includes('has not begun: NO_WORKER'));
    expect([wait.code, wait.err]).toEqual([null, expect.not.stringContaining('INSTANCE_NOT_FOUND')]);
    const cancelled = lts('job', 'cancel', '--task-id', 'stored', '--group', 'g', ...at);
    await eventually(() => wait.code !== null && cancelled.code !== null);
    gateway.kill();
    late.kill();
  }, 90_000);

  it('says what the next attempt of a job waits for', async () => {
    const wait = lts(
      'job',
      'submit',
      '--task-id',
      'again',
      '--group',
      'g',
      '--type',
      'other',
      '--max-retry-times',
      '1',
      '--retry-delay',
      '1h',
      '--wait',
    );
    await eventually(() => wait.err.includes('waits for its next attempt: RETRY_BACKOFF'));
    expect(wait.err).not.toContain('has not begun');
    const id = /^waiting for (\S+) …\n/.exec(wait.err)?.[1] ?? '';
    lts('job', 'cancel', id);
    await eventually(() => wait.code !== null);
  }, 60_000);
});
