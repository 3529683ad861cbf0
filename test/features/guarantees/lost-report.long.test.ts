import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { Admin } from '../../harness/cluster/admin.ts';

describe('messages about a result are lost between a worker and its tracker', () => {
  let folder: string;
  let proxy: TcpProxy;
  let tracker: ServiceProcess;
  let worker: TaskTracker;
  let admin: Admin;
  let client: JobClient;
  const starts: string[] = [];

  beforeEach(async () => {
    starts.length = 0;
    folder = mkdtempSync(join(tmpdir(), 'lts-lost-report-'));
    const port = await lastingPort();
    proxy = await TcpProxy.start(port);
    tracker = new ServiceProcess([
      'job-tracker',
      '--listen',
      `127.0.0.1:${port}`,
      '--advertise',
      proxy.connect,
      '--data-dir',
      join(folder, 'store'),
      '--ping-interval',
      '500ms',
    ]);
    await tracker.address();
    admin = new Admin(`127.0.0.1:${port}`);
    await eventually(async () => (await admin.cluster()).owned.length > 0);
    client = new JobClient({ gateway: `127.0.0.1:${port}` });
    worker = new TaskTracker({
      trackers: [proxy.connect],
      nodeGroup: 'g',
      dataDir: join(folder, 'worker'),
      runners: ({ instanceId }) => {
        starts.push(instanceId);
        return 'the-result-of-the-run';
      },
    });
    await worker.start();
    await worker.connected;
  });

  afterEach(async () => {
    await worker.drain(0);
    await client.close();
    admin.close();
    await tracker.stop();
    await proxy.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  const isReport = (bytes: Buffer): boolean => bytes.includes('the-result-of-the-run');

  it.each(['report', 'ack'] as const)(
    'a lost %s: the worker sends the result again, it counts once, and the job is not run again',
    async (what) => {
      let reports = 0;
      if (what === 'report') proxy.swallowOnce('up', isReport);
      proxy.tap = (direction, bytes) => {
        if (direction !== 'up' || !isReport(bytes)) return;
        // The next message to the worker after the report is its ack.
        if (++reports === 1 && what === 'ack') proxy.swallowOnce('down');
      };
      const { instance_id: id } = await client.submit({ task_id: 't', node_group: 'g' });
      await eventually(() => reports === 2, { what: 'the result is sent again' });
      await eventually(async () => (await admin.instance(id)).state === 'INSTANCE_STATE_SUCCEEDED', {
        what: 'the job has succeeded',
      });
      expect(proxy.spent).toBe(true);
      expect(starts).toEqual([id]);
      expect(await admin.attempts(id)).toMatchObject([
        {
          attempt: 1,
          outcome: 'ATTEMPT_OUTCOME_SUCCESS',
          message: 'the-result-of-the-run',
          late_outcome: 'ATTEMPT_OUTCOME_UNSPECIFIED',
        },
      ]);
    },
  );
});
