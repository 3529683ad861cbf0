// System parts: none.
import { credentials } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ownServices } from '../../harness/cluster/own-services.ts';

it('a gateway without a tracker answers before a short deadline, and lets other jobs wait on', async (test) => {
  const { start } = ownServices(test);
  const address = `127.0.0.1:${await lastingPort()}`;
  const tracker = start(`job-tracker --listen ${address}`);
  const gateway = start(`job-client --listen 127.0.0.1:0 --trackers ${address} --submit-timeout 1m`);
  const client = new contract.JobService(await gateway.address(), credentials.createInsecure());
  test.onTestFinished(() => client.close());
  await eventually(async () => (await lts(`key limit shop acct --in-order --target ${address}`.split(' '))).code === 0);
  tracker.kill();
  await tracker.exited();

  /** Resolves with the outcome, or with the error of the call. */
  const submit = (job: Job, timeoutMs: number, noFailStore = false): Promise<string> =>
    new Promise((resolve) => {
      const request = { jobs: [{ ...job, node_group: 'shop' }], no_fail_store: noFailStore };
      client.submitJobs(request, { deadline: systemClock.now() + timeoutMs }, (error, response) =>
        resolve(error?.message ?? String(response?.results[0]?.outcome).replace('SUBMIT_OUTCOME_', '')),
      );
    });
  let tries = 0;
  /** Submits with a deadline of one second. A busy machine may miss it, so this tries until it gets an answer. */
  const hurry = (name: string, job: Job, noFailStore = false): Promise<{ task: string; outcome: string }> =>
    eventually(
      async () => {
        const task = `${name}-${++tries}`;
        const outcome = await submit({ ...job, task_id: task }, 1_000, noFailStore);
        return outcome.includes('DEADLINE_EXCEEDED') ? undefined : { task, outcome };
      },
      { what: 'an answer within the deadline' },
    );
  const patient = [submit({ task_id: 'first', limit_key: 'acct' }, 180_000)];
  const [plain, keyed, unstored] = await Promise.all([
    hurry('plain', {}),
    hurry('keyed', { limit_key: 'acct' }),
    hurry('unstored', {}, true),
  ]);
  expect([plain.outcome, keyed.outcome, unstored.outcome]).toEqual(['STORED_LOCALLY', 'STORED_LOCALLY', 'REJECTED']);
  patient.push(submit({ task_id: 'later' }, 180_000));

  await start(`job-tracker --listen ${address}`).address();
  expect(await Promise.all(patient)).toEqual(['ACCEPTED', 'ACCEPTED']);
  await eventually(() => gateway.logged('failstore.drained').length > 0);
  expect(gateway.logged('failstore.stored')).toMatchObject([
    { why: expect.stringContaining('deadline of its caller') },
  ]);
  await submit({ task_id: 'last' }, 180_000);
  const ran: string[] = [];
  const runners = ({ job }: { job: { taskId: string } }): void => void ran.push(job.taskId);
  const worker = new TaskTracker({ trackers: [address], nodeGroup: 'shop', runners, workThreads: 1, dataDir: false });
  test.onTestFinished(() => worker.drain(0));
  await worker.start();
  const expected = ['first', plain.task, keyed.task, 'later', 'last'];
  await eventually(() => expected.every((task) => ran.includes(task)));
  expect(ran).toEqual([...new Set(ran)]);
  expect(ran).not.toContain(unstored.task);
  expect(ran.indexOf('first')).toBeLessThan(ran.indexOf(keyed.task));
});
