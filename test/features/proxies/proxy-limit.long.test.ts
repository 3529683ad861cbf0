import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { JobClient, type NewJob } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import type { ListEntriesResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListEntriesResponse.ts';
import { eventually } from '../../kit/eventually.ts';
import { startNginx } from '../../kit/nginx.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Caller } from '../../harness/protocol/caller.ts';
import { type LoneTracker, startTracker } from '../../harness/protocol/tracker-and-gateway.ts';

const accepted = 'SUBMIT_OUTCOME_ACCEPTED';
const job = (taskId: string, payloadBytes: number): NewJob => ({
  task_id: taskId,
  node_group: 'g',
  type: 'report',
  payload: 'x'.repeat(payloadBytes),
});
/** A call has up to 3 MB of these jobs, while nginx accepts 1 MB. */
const heavy = (prefix: string): NewJob[] => Array.from({ length: 6 }, (_, at) => job(`${prefix}-${at}`, 400_000));

describe('behind an nginx with a limit of 1 MB a call', () => {
  let tracker: LoneTracker;
  /** Port of nginx, which the tracker advertises. */
  let port: number;

  beforeAll(async () => {
    port = await lastingPort();
    tracker = await startTracker(['--advertise', `127.0.0.1:${port}`]);
  });

  afterAll(() => tracker.stop());

  it('jobs that are too large together are sent one by one, and one that is too large alone is refused, also from a FailStore', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'lts-proxy-'));
    const flags = ['--listen', '127.0.0.1:0', '--data-dir', dir, '--submit-timeout', '500ms'];
    const gateway = new ServiceProcess(['job-client', '--trackers', `127.0.0.1:${port}`, ...flags]);
    const address = await gateway.address();
    const client = new JobClient({ gateway: address });
    const caller = new Caller(address);
    onTestFinished(async () => {
      caller.close();
      await client.close();
      await gateway.stop();
      rmSync(dir, { recursive: true, force: true });
    });
    const entries = (): Promise<ListEntriesResponse__Output> => caller.call('FailStoreService/ListEntries', {});

    const early = await client.submitMany([job('early', 1_048_576), ...heavy('early')]);
    expect(new Set(early.map(({ outcome }) => outcome))).toEqual(new Set(['SUBMIT_OUTCOME_STORED_LOCALLY']));
    const nginx = await startNginx(tracker.address, port);
    onTestFinished(() => nginx.stop());
    const left = await eventually(async () => {
      const { entries: list } = await entries();
      return list.length === 1 && list[0]?.dead && list[0];
    });
    expect(left.task_id).toBe('early');
    expect(left.last_error).toContain('client_max_body_size');

    // This client has no FailStore, and enough time for a busy machine.
    const patient = new JobClient({ trackers: [nginx.address], submitTimeout: 60_000 });
    onTestFinished(() => patient.close());
    const results = await patient.submitMany([...heavy('late'), job('late', 1_048_576), job('small', 1)]);
    expect(results.map(({ outcome }) => outcome)).toEqual([
      ...Array.from({ length: 6 }, () => accepted),
      'SUBMIT_OUTCOME_REJECTED',
      accepted,
    ]);
    expect(results[6]).toMatchObject({ reason: 'INVALID_ARGUMENT' });

    // For nginx, the whole stream of a worker is one call, which it ends after 1 MB.
    let runs = 0;
    const worker = new TaskTracker({
      trackers: [nginx.address],
      nodeGroup: 'g',
      runners: {
        report: () => {
          runs++;
          return { outcome: 'SUCCESS', message: '汉'.repeat(20_000) };
        },
      },
    });
    await worker.start();
    const wordy = await patient.submitMany(Array.from({ length: 50 }, (_, at) => job(`wordy-${at}`, 1)));
    expect(new Set(wordy.map(({ outcome }) => outcome))).toEqual(new Set([accepted]));
    const direct = new Caller(tracker.address);
    onTestFinished(() => direct.close());
    await eventually(async () => {
      const { queues } = await direct.call<{ queues: { ready: number; executing: number; waiting: number }[] }>(
        'AdminService/ListQueues',
        {},
      );
      return queues.every(({ ready, executing, waiting }) => ready + executing + waiting === 0);
    });
    await worker.drain();
    expect(runs).toBe(63);
  });
});
