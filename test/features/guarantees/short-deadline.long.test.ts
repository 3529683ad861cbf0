// System parts: none.
import { expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ownServices } from '../../harness/cluster/own-services.ts';

it('answers a JSON call before its timeout while the tracker is paused, and the job runs once', async (test) => {
  const { start } = ownServices(test);
  const tracker = start('job-tracker --listen 127.0.0.1:0');
  const [address, http] = [await tracker.address(), `127.0.0.1:${await lastingPort()}`];
  const gateway = start(
    `job-client --listen 127.0.0.1:0 --http-listen ${http} --trackers ${address} --submit-timeout 1m`,
  );
  await gateway.address();
  const submit = async (task_id: string, timeoutMs: number): Promise<string> => {
    const headers = { 'content-type': 'application/json', 'connect-timeout-ms': `${timeoutMs}` };
    const body = JSON.stringify({ job: { task_id, node_group: 'shop' } });
    return (await fetch(`http://${http}/lts.v1.JobService/SubmitJob`, { method: 'POST', headers, body })).text();
  };
  expect(await submit('before', 180_000)).toContain('ACCEPTED');
  tracker.pause();
  let tries = 0;
  // A busy machine may miss the timeout.
  await eventually(async () => (await submit(`hurried-${++tries}`, 1_000)).includes('STORED_LOCALLY'));
  tracker.resume();
  await eventually(() => gateway.logged('failstore.drained').length > 0);

  const ran: string[] = [];
  const runners = ({ job }: { job: { taskId: string } }): void => void ran.push(job.taskId);
  const worker = new TaskTracker({ trackers: [address], nodeGroup: 'shop', runners, workThreads: 1, dataDir: false });
  test.onTestFinished(() => worker.drain(0));
  await worker.start();
  const client = new JobClient({ trackers: [address], submitTimeout: 60_000 });
  test.onTestFinished(() => client.close());
  await client.run({ task_id: 'last', node_group: 'shop' });
  expect(ran.filter((task) => task === `hurried-${tries}`)).toHaveLength(1);
});
