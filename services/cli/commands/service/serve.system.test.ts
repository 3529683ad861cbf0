import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { eventually } from '../../../../test/kit/eventually.ts';
import { lastingPort } from '../../../../test/kit/ports.ts';
import { sized } from '../../../../test/kit/sized.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-serve-'));
afterAll(() => rmSync(folder, { recursive: true }));

interface Service {
  child: ChildProcess;
  out: () => string;
  err: () => string;
  /** Resolves with the first line on standard output. */
  ready: Promise<string>;
  ended: Promise<number | null>;
}

function start(args: string[], env: Record<string, string> = {}): Service {
  const child = spawn(process.execPath, [join(packageRoot, 'dist/services/cli/main.js'), ...args], {
    cwd: folder,
    env: { PATH: process.env['PATH'], ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let out = '';
  let err = '';
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  const ready = new Promise<string>((resolve, reject) => {
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      out += text;
      if (out.includes('\n')) resolve(out.slice(0, out.indexOf('\n')));
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text));
    child.once('close', () => reject(new Error(`it ended: ${err}`)));
  });
  // Not every test waits for the first line.
  ready.catch(() => undefined);
  return { child, out: () => out, err: () => err, ready, ended };
}

describe('lts <service>', () => {
  it('prints its address, logs JSON to stderr, and exits with 0 on SIGTERM', async () => {
    const service = start(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'a')]);
    expect(await service.ready).toMatch(/^job-tracker serves on 127\.0\.0\.1:\d+$/);
    service.child.kill('SIGTERM');
    expect(await service.ended).toBe(0);
    const lines = service
      .err()
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { event: string; tzdata?: string });
    expect(lines.find(({ event }) => event === 'process.started')).toMatchObject({ tzdata: process.versions.tz });
    expect(lines.map(({ event }) => event)).toEqual(
      expect.arrayContaining(['process.started', 'process.draining', 'process.stopped']),
    );
  });

  it.runIf(sized(0, 1)).each([
    ['task-tracker', ['--group', 'g', '--runners', join(packageRoot, 'dist/services/standalone/sample-runners.js')]],
    ['job-client', ['--listen', '127.0.0.1:0']],
  ])(
    'warns when the addresses lead %s to no JobTracker',
    async (name, args) => {
      const other = start(['job-client', '--listen', '127.0.0.1:0', '--data-dir', join(folder, `gateway-for-${name}`)]);
      const gateway = (await other.ready).split(' ').at(-1) ?? '';
      const nobody = `127.0.0.1:${await lastingPort()}`;
      const service = start([
        name,
        ...args,
        '--trackers',
        `${nobody},${gateway}`,
        '--data-dir',
        join(folder, `lost-${name}`),
      ]);
      await service.ready;
      await eventually(() => service.err().includes('tracker.missing'));
      const warning = service
        .err()
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as { event: string; level: number })
        .find(({ event }) => event === 'tracker.missing');
      expect(warning).toMatchObject({
        level: 40,
        tried: [
          expect.stringMatching(`^${nobody}: .*ECONNREFUSED`),
          expect.stringMatching(`^${gateway}: this is a gateway`),
        ],
      });
      for (const { child, ended } of [service, other]) {
        child.kill('SIGTERM');
        expect(await ended).toBe(0);
      }
    },
    30_000,
  );

  it('exits with 78 and prints every problem when settings are wrong', async () => {
    writeFileSync(join(folder, 'lts.yaml'), 'lostAfer: 1s\n');
    const service = start(['job-tracker', '--config', 'lts.yaml', '--listen', '0.0.0.0:0', '--partitions', '0'], {
      LTS_RETENTION: '1',
    });
    expect(await service.ended).toBe(78);
    expect(service.out()).toBe('');
    for (const problem of [
      'did you mean lostAfter?',
      'partitions: "0"',
      'retention: "1" (env LTS_RETENTION)',
      '--insecure',
    ])
      expect(service.err()).toContain(problem);
  });

  it('exits with 2 on an unknown flag and suggests a similar one', async () => {
    const service = start(['job-tracker', '--lisen', '127.0.0.1:0']);
    expect(await service.ended).toBe(2);
    expect(service.err()).toContain('Did you mean --listen?');
  });

  it.runIf(sized(0, 1)).each([
    ['job-tracker', (taken: string) => ['--listen', taken]],
    ['job-client', (taken: string) => ['--listen', taken]],
    ['standalone', (taken: string) => ['--listen', '127.0.0.1:0', '--tracker-listen', taken]],
    ['standalone', (taken: string) => ['--listen', taken, '--tracker-listen', '127.0.0.1:0']],
  ])('exits with 78 when the port of %s is taken, and releases all it has opened', async (name, listen) => {
    const first = start(['job-client', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'taken')]);
    const taken = (await first.ready).split(' ').at(-1) ?? '';
    const data = ['--data-dir', join(folder, `free-${name}`)];
    const second = start([name, ...listen(taken), ...data]);
    expect(await second.ended).toBe(78);
    expect(second.err()).toContain(`cannot listen on ${taken}: another process listens there`);
    first.child.kill('SIGTERM');
    expect(await first.ended).toBe(0);
  });

  it('exits with 78 when the data folder is a file', async () => {
    writeFileSync(join(folder, 'file'), '');
    const service = start(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'file')]);
    expect(await service.ended).toBe(78);
    expect(service.err()).toContain('data-dir: cannot make the folder');
  });

  it('exits with 70 and names the process that uses the data folder', async () => {
    const first = start(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'b')]);
    await first.ready;
    const second = start(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'b')]);
    expect(await second.ended).toBe(70);
    expect(second.err()).toContain(`STORE_LOCKED: process ${first.child.pid} holds`);
    first.child.kill('SIGINT');
    expect(await first.ended).toBe(0);
  });

  it('accepts the variables of other services, and lts config shows the values in force', async () => {
    const service = start(['config', 'job-tracker', '-o', 'json'], {
      LTS_WORK_THREADS: '3',
      LTS_LOST_AFTER: '20s',
      LTS_TARGET: '127.0.0.1:1',
    });
    expect(await service.ended).toBe(0);
    expect(JSON.parse(service.out())).toMatchObject({
      'job-tracker': expect.arrayContaining([{ key: 'lostAfter', value: '20s', source: 'env LTS_LOST_AFTER' }]),
    });
  });
});
