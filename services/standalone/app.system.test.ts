import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { loadSettings } from '../../shared/config/load-settings.ts';
import { contract } from '../../shared/grpc/contract.ts';
import type { ListFeedbackResponse__Output } from '../../shared/grpc/generated/lts/v1/ListFeedbackResponse.ts';
import type { ListQueuesResponse__Output } from '../../shared/grpc/generated/lts/v1/ListQueuesResponse.ts';
import { silentLogger } from '../../shared/log/logger.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { startNoticeReceiver } from '../../test/kit/channels/notice-receiver.ts';
import { startSmtpServer } from '../../test/kit/channels/smtp-server.ts';
import { lts } from '../../test/kit/lts.ts';
import { ServiceProcess } from '../../test/kit/service-process.ts';
import { JobClient, type JobResult, type NewJob } from '../job-client/index.ts';
import { type RunningStandalone, startStandalone } from './app.ts';
import { standaloneSettings } from './config.ts';

const folder = mkdtempSync(join(tmpdir(), 'standalone-'));
const config = (flags: Record<string, unknown> = {}) =>
  loadSettings(standaloneSettings, {
    flags: {
      listen: '127.0.0.1:0',
      trackerListen: '127.0.0.1:0',
      consoleListen: '127.0.0.1:0',
      dataDir: join(folder, 'data'),
      ...flags,
    },
    env: {},
  }).values;
let suite: RunningStandalone;
let client: JobClient;
const waiting = new Map<string, (result: JobResult) => void>();

/** Submits one job through the gateway and waits for its result. */
async function run(taskId: string, job: Partial<NewJob>): Promise<JobResult> {
  const ended = new Promise<JobResult>((resolve) => waiting.set(taskId, resolve));
  await client.submit({ task_id: taskId, node_group: 'demo', need_feedback: true, ...job });
  return ended;
}

beforeAll(async () => {
  suite = await startStandalone(config(), { log: silentLogger });
  client = new JobClient({ gateway: suite.address, nodeGroup: 'test' });
  client.onResult((result) => waiting.get(result.task_id)?.(result));
});

afterAll(async () => {
  await client.close();
  await suite.drain();
  rmSync(folder, { recursive: true });
});

describe('the suite in one process', () => {
  it('sends notices with links to its console, whatever targets its worker has', async () => {
    const [hook, smtp] = [await startNoticeReceiver('webhook', 'k3y!'), await startSmtpServer()];
    const secrets = join(folder, 'secrets.yaml');
    writeFileSync(join(folder, 'hook'), hook.url);
    writeFileSync(secrets, 'hook: { file: hook }');
    const flags = { dataDir: join(folder, 'channels'), allowTargets: 'api.example', secrets };
    const own = await startStandalone(config(flags), { log: silentLogger });
    onTestFinished(async () => {
      await Promise.all([own.drain(), hook.stop(), smtp.stop()]);
    });
    const setUp = (format: string, ...words: string[]) =>
      lts(['alert', 'setup', format, '--format', format, ...words, '--target', own.address]);
    expect(await setUp('webhook', '--url', '{{secret.hook}}', '--sign-with', 'k3y!')).toMatchObject({ code: 0 });
    expect(await setUp('mail', '--url', smtp.url, '--mail-to', 'ada@example.com')).toMatchObject({ code: 0 });
    expect(hook.accepted[0]?.json.externalURL).toBe(own.consoleUrl);
    expect(smtp.mails[0]?.text).toContain(own.consoleUrl);
  });

  it('prints its addresses and what to try', () => {
    expect(suite.address).toMatch(/^127\.0\.0\.1:\d+$/);
    const text = suite.lines.join('\n');
    expect(text).toContain(suite.trackerAddress);
    expect(text).toMatch(/lts job submit .* --target 127/);
    expect(text).toContain(`http://${suite.address}/lts.v1.JobService/SubmitJob`);
  });

  it('starts without its console if another process listens there, and says so', async () => {
    const taken = new URL(suite.consoleUrl ?? '').host;
    const beside = await startStandalone(config({ dataDir: join(folder, 'no-console'), consoleListen: taken }), {
      log: silentLogger,
    });
    expect(beside.consoleUrl).toBeUndefined();
    expect(beside.lines.join('\n')).toContain(`not started: cannot listen on ${taken}: another process listens there`);
    await beside.drain();
  });

  it('runs its sample runners', async () => {
    expect(await run('echo', { type: 'echo', payload: 'hello' })).toMatchObject({
      state: 'INSTANCE_STATE_SUCCEEDED',
      message: 'hello',
    });
    expect(await run('default', { payload: 'no type' })).toMatchObject({ message: 'no type' });
    expect(await run('sleep', { type: 'sleep', payload: '20ms' })).toMatchObject({ message: 'slept 20 ms' });
    expect(await run('bad sleep', { type: 'sleep', payload: 'long', max_retry_times: 5 })).toMatchObject({
      state: 'INSTANCE_STATE_FAILED',
      attempt: 1,
    });
    expect(
      await run('fail', { type: 'fail', payload: 'so', max_retry_times: 1, retry_policy: { delay: 1 } }),
    ).toMatchObject({ state: 'INSTANCE_STATE_FAILED', message: expect.stringContaining('so'), attempt: 2 });
    expect(await run('fail for good', { type: 'fail-for-good', max_retry_times: 1 })).toMatchObject({
      state: 'INSTANCE_STATE_FAILED',
      attempt: 1,
    });
    expect(await run('later', { type: 'later', payload: '1ms', max_retry_times: 1 })).toMatchObject({
      message: 'ran after 1 retries',
      attempt: 2,
    });
    const sum = await run('sum', { type: 'checksum', payload: 'a b\nc' });
    expect(JSON.parse(sum.message)).toEqual({
      sha256: '24b366cf6891c1a7ba83804c7632b71c9d86cf530908a052bf08d0e128602da8',
      bytes: 5,
      lines: 2,
      words: 3,
    });
  });

  it('does not count a job as waiting that was replaced by one that ran at once', async () => {
    const job = { type: 'echo', replace_on_exist: true };
    await client.submit({
      task_id: 'debounced',
      node_group: 'demo',
      ...job,
      trigger_time: systemClock.now() + 3_600_000,
    });
    expect(await run('debounced', { ...job, payload: 'now' })).toMatchObject({ message: 'now' });
    const admin = new contract.AdminService(suite.trackerAddress, credentials.createInsecure());
    const queues = await new Promise<ListQueuesResponse__Output | undefined>((resolve) =>
      admin.listQueues({ node_group: 'demo' }, (_error, response) => resolve(response)),
    );
    admin.close();
    expect(queues?.queues[0]).toMatchObject({ waiting: 0, ready: 0, executing: 0 });
  });

  it('does not deliver results again that a client acked before it was closed', async () => {
    const admin = new contract.AdminService(suite.trackerAddress, credentials.createInsecure());
    const owed = (group: string) =>
      new Promise<ListFeedbackResponse__Output | undefined>((resolve) =>
        admin.listFeedback({ submit_node_group: group }, (_error, response) => resolve(response)),
      );
    for (const [group, way] of [
      ['through', { gateway: suite.address }],
      ['straight', { trackers: [suite.trackerAddress] }],
    ] as const) {
      const leaving = new JobClient({ ...way, nodeGroup: group });
      const ended = new Promise<JobResult>((resolve) => leaving.onResult(resolve));
      await leaving.submit({ task_id: group, node_group: 'demo', need_feedback: true, type: 'echo', payload: 'hello' });
      expect(await ended).toMatchObject({ message: 'hello' });
      await leaving.close();
      expect(await owed(group)).toMatchObject({ entries: [] });
    }
    admin.close();
  });

  it('keeps its data for the next start', async () => {
    const due = systemClock.now() + 500;
    const ended = new Promise<JobResult>((resolve) => waiting.set('survivor', resolve));
    await client.submit({
      task_id: 'survivor',
      node_group: 'demo',
      need_feedback: true,
      type: 'echo',
      payload: 'still here',
      trigger_time: due,
    });
    await client.close();
    await suite.drain();
    suite = await startStandalone(config(), { log: silentLogger });
    client = new JobClient({ gateway: suite.address, nodeGroup: 'test' });
    client.onResult((result) => waiting.get(result.task_id)?.(result));
    expect(await ended).toMatchObject({ message: 'still here' });
  });

  it('names the first process when it is started twice, and does not disturb it', async () => {
    await expect(startStandalone(config(), { log: silentLogger })).rejects.toMatchObject({ reason: 'STORE_LOCKED' });
    expect(await run('after', { type: 'echo', payload: 'ok' })).toMatchObject({ message: 'ok' });
  });
});

describe('the settings of the parts', () => {
  it('reach the parts, and those without effect in one process are logged', async () => {
    const env = {
      LTS_PARTITIONS: '3',
      LTS_NODE_ID: 'all-in-one',
      LTS_DISK_RESERVE: '1000TB',
      LTS_ZOOKEEPER: 'zookeeper:2181',
    };
    const words = [
      '--listen',
      '127.0.0.1:0',
      '--tracker-listen',
      '127.0.0.1:0',
      '--data-dir',
      join(folder, 'settings'),
    ];
    const server = new ServiceProcess(['standalone', ...words], env);
    await server.says('Ctrl+C');
    expect(server.logged('settings.ignored')).toMatchObject([{ variables: ['LTS_ZOOKEEPER'] }]);
    expect(server.logged('store.opened')).toMatchObject([{ partitions: 3 }]);
    expect(existsSync(join(folder, 'settings/failstore/job-client/all-in-one'))).toBe(true);
    await server.says('store.disk_low');

    // No job is taken, which readiness and the state of the cluster tell.
    const target = /job tracker \(workers\)\s+(\S+)/.exec(server.output)?.[1] ?? '';
    expect(await lts(['node', 'check', '--ready', '--target', target])).toMatchObject({
      code: 1,
      out: expect.stringContaining('its disk is full'),
    });
    expect((await lts(['cluster', '--target', target])).out).toMatch(/DISK_LOW.*new jobs are refused/);
    expect(await server.stop()).toBe(0);
  });

  it('keep a store as it is that a former release made without them', async () => {
    const dataDir = join(folder, 'former');
    const former = await startStandalone(config({ dataDir }), { log: silentLogger });
    await former.drain();
    const told: unknown[] = [];
    const warn = (event: string, fields: unknown): void => {
      if (event === 'settings.ignored') told.push(fields);
    };
    const log = { ...silentLogger, warn, child: () => silentLogger };
    const later = await startStandalone(config({ dataDir, partitions: 8 }), { log });
    await later.drain();
    expect(told).toEqual([expect.objectContaining({ why: expect.stringContaining('made with 1 partitions') })]);
  });

  it('let runners leave rejected promises behind, as a separate worker does', async () => {
    const runners = join(folder, 'strays.mjs');
    writeFileSync(runners, "export const runners = { stray: () => void Promise.reject(new Error('left behind')) };");
    const words = ['--listen', '127.0.0.1:0', '--tracker-listen', '127.0.0.1:0', '--data-dir', join(folder, 'strays')];
    const server = new ServiceProcess(['standalone', ...words, '--runners', runners]);
    await server.says('Ctrl+C');
    const gateway = /gateway \(applications\)\s+(\S+)/.exec(server.output)?.[1] ?? '';
    const job = ['--task-id', 's', '--group', 'demo', '--type', 'stray', '--target', gateway];
    expect(await lts(['job', 'submit', ...job, '--wait'])).toMatchObject({ code: 0 });
    await server.says('left behind');
    expect(await server.stop()).toBe(0);
  });
});
