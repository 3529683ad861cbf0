import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { contract } from '../../../shared/grpc/contract.ts';
import type { WatchFeedbackResponse__Output } from '../../../shared/grpc/generated/lts/v1/WatchFeedbackResponse.ts';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { JobClient } from '../../../services/job-client/index.ts';

// Uses real processes: a tracker, and a gateway that is shut down.

let folder: string;
const services: ServiceProcess[] = [];
const closing: (() => unknown)[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'lts-leaving-'));
});

afterEach(async () => {
  for (const close of closing.splice(0)) await close();
  for (const service of services.splice(0)) service.kill();
  rmSync(folder, { recursive: true, force: true });
});

function start(...args: string[]): ServiceProcess {
  const service = new ServiceProcess([
    ...args,
    '--listen',
    '127.0.0.1:0',
    '--data-dir',
    join(folder, `${services.length}`),
  ]);
  services.push(service);
  return service;
}

/** A receiver that acks nothing by itself. */
function receive(address: string): { ids: string[]; ack: (ids: string[]) => void } {
  const client = new contract.FeedbackService(address, credentials.createInsecure());
  const stream = client.watchFeedback();
  closing.push(
    () => client.close(),
    () => stream.cancel(),
  );
  const ids: string[] = [];
  stream.on('error', () => undefined);
  stream.on('data', ({ results }: WatchFeedbackResponse__Output) =>
    ids.push(...results.map((result) => result.feedback_id)),
  );
  stream.write({ hello: { submit_node_group: 'shop', client_id: 'app', max_in_flight: 100 } });
  return { ids, ack: (acked) => stream.write({ ack: { feedback_ids: acked } }) };
}

describe('a gateway that leaves', () => {
  it.each([0, 1])(
    'waits until the last acks of its receivers are stored, so that the next gateway delivers only results that nobody acked (%i of 100)',
    async (unacked) => {
      const count = 100;
      const address = await start('job-tracker').address();
      const gateway = start('job-client', '--trackers', address);
      const through = await gateway.address();
      const worker = new TaskTracker({
        trackers: [address],
        nodeGroup: 'demo',
        runners: { quick: () => 'done' },
        workThreads: 4,
        dataDir: join(folder, 'worker'),
      });
      await worker.start();
      const client = new JobClient({ trackers: [address], nodeGroup: 'shop' });
      closing.push(
        () => worker.drain(0),
        () => client.close(),
      );
      const submit = async (taskId: string): Promise<string> =>
        (await client.submit({ task_id: taskId, node_group: 'demo', type: 'quick', need_feedback: true }))
          .instance_id ?? '';
      for (let n = 0; n < count; n++) await submit(`t${n}`);
      const first = receive(through);
      await eventually(() => first.ids.length === count);
      const left = first.ids.slice(0, unacked);
      first.ack(first.ids.slice(unacked));
      expect(await gateway.stop()).toBe(0);
      // Older results are delivered first, so repeated ones have arrived by the time of the last.
      const last = await submit('last');
      const next = receive(address);
      await eventually(() => next.ids.includes(last));
      expect(next.ids).toEqual([...left, last]);
    },
    60_000,
  );
});
