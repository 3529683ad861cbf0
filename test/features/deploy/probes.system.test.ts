import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { serviceCommands } from '../../../services/cli/commands/service/commands.ts';
import { JobClient } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { sized } from '../../kit/sized.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-probes-'));
const runners = ['--group', 'g', '--runners', join(packageRoot, 'dist/test/harness/cluster/witness-runners.js')];
const anyPort = '127.0.0.1:0';
const standalone = ['--listen', anyPort, '--tracker-listen', anyPort, '--console-listen', anyPort, ...runners];

afterAll(() => rmSync(folder, { recursive: true, force: true }));

interface Probed {
  service: ServiceProcess;
  started: Record<'address' | 'probes' | 'metrics', string>;
  /** Returns the status and the text of the answer. */
  ask: (path: string) => Promise<string>;
  until: (path: string, answer: RegExp) => Promise<unknown>;
}

async function start(...words: string[]): Promise<Probed> {
  const env = { LTS_PROBE_LISTEN: anyPort, LTS_DATA_DIR: mkdtempSync(join(folder, 'd')) };
  const service = new ServiceProcess(words, env);
  onTestFinished(async () => {
    service.kill();
    await service.exited();
  });
  await eventually(() => service.ended ?? service.logged('process.started')[0]);
  if (service.ended) throw new Error(service.output);
  const started = service.logged('process.started')[0] as Probed['started'];
  const ask = (path: string): Promise<string> =>
    fetch(started.probes + path).then(async (answer) => `${answer.status} ${(await answer.text()).trim()}`);
  return { service, started, ask, until: (path, answer) => eventually(async () => answer.test(await ask(path))) };
}

/** Submits a job that lasts until `release` is called with the same name. */
async function submit(address: string, type: 'freeze' | 'hold', name: string): Promise<void> {
  const client = new JobClient({ gateway: address, submitTimeout: 60_000 });
  await client.submit({
    task_id: name,
    node_group: 'g',
    type,
    payload: join(folder, name),
    ext_params: { history: folder },
  });
  await client.close();
}

const release = (name: string): void => writeFileSync(join(folder, name), '');

it('a worker without a disk is live while it waits or is blocked, and ready only while it takes jobs', async () => {
  const address = `127.0.0.1:${await lastingPort()}`;
  const worker = await start('task-tracker', ...runners, '--no-disk', '--trackers', address);
  await worker.until('/healthz', /^200 ok$/);
  await worker.until('/readyz', /^503 .*no JobTracker answers/);
  expect(await worker.ask('/metrics')).toMatch(/^404/);
  const tracker = await start('job-tracker', '--listen', address, '--metrics-listen', anyPort);
  for (const each of [tracker, worker]) await each.until('/readyz', /^200/);
  const hasFreeSlots = async (count: number): Promise<boolean> =>
    (await (await fetch(tracker.started.metrics)).text()).includes(`lts_slots{node_group="g",state="free"} ${count}\n`);
  await eventually(() => hasFreeSlots(64));

  await submit(address, 'freeze', 'blocks');
  await worker.until('/readyz', /^503 a runner has blocked/);
  await worker.until('/healthz', /^200/);
  // Autoscalers add workers only while no slot is free.
  await eventually(() => hasFreeSlots(0));
  release('blocks');
  await worker.until('/readyz', /^200/);
  expect(await worker.service.stop()).toBe(0);
});

it.runIf(sized(false, true))('every service answers both probes, the workers behind a gateway', async () => {
  const tracker = await start('job-tracker', '--listen', anyPort);
  const gateway = await start('job-client', '--listen', anyPort, '--trackers', tracker.started.address);
  const { address } = gateway.started;
  writeFileSync(join(folder, 'token'), 'a-token-of-the-executors');
  const bridge = ['--listen', anyPort, '--token-file', join(folder, 'token'), '--allow-targets', '127.0.0.1'];
  const worker = await start(
    'task-tracker',
    ...runners,
    '--trackers',
    address,
    '--max-blocked',
    '2s',
    '--shutdown-grace',
    '5m',
  );
  const outbox = join(folder, 'shop.db');
  new Database(outbox).exec((await lts(['outbox', 'schema', 'sqlite'])).out).close();
  const all = [
    tracker,
    gateway,
    worker,
    await start('agent', '--coordinate', '*', '--no-disk', '--trackers', address),
    await start('xxl-bridge', ...bridge, '--trackers', address),
    await start('relay', '--from', `sqlite:${outbox}`, '--gateway', address),
    await start('console', '--listen', anyPort, '--target', address),
    await start('standalone', ...standalone),
  ];
  expect(all).toHaveLength(serviceCommands.length);
  for (const each of all) for (const path of ['/healthz', '/readyz']) await each.until(path, /^200/);

  await submit(address, 'hold', 'lasts');
  await submit(address, 'freeze', 'too-long');
  await worker.until('/healthz', /^503 .*--max-blocked/);
  release('too-long');
  process.kill(worker.service.pid, 'SIGTERM');
  await worker.until('/readyz', /^503 it is shutting down/);
  await worker.until('/healthz', /^200/);
});

it.runIf(sized(false, true))('a server that hangs is not live, and a port that is taken is refused', async () => {
  const { started, until } = await start('standalone', ...standalone);
  // The job may block the process before it answers.
  const submitted = submit(started.address, 'freeze', 'hangs');
  await until('/healthz', /^503 a thread has been blocked/);
  release('hangs');
  await submitted;
  const second = new ServiceProcess(['console', '--probe-listen', new URL(started.probes).host]);
  expect([await second.exited(), second.output]).toEqual([78, expect.stringContaining('another process listens')]);
});
