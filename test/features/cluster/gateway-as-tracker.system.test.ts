// System parts: none.
import { expect, it } from 'vitest';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ownServices } from '../../harness/cluster/own-services.ts';

it('a gateway that is given its own port as a tracker keeps its stored jobs until that is corrected', async (test) => {
  const { start } = ownServices(test);
  const address = `127.0.0.1:${await lastingPort()}`;
  const startGateway = async (trackers: string): Promise<ReturnType<typeof start>> => {
    const gateway = start(`job-client --listen ${address} --trackers ${trackers} --submit-timeout 200ms`);
    await gateway.address();
    return gateway;
  };
  const mistyped = await startGateway(address);
  const ask = async (words: string): Promise<string> => (await lts(`${words} --target ${address}`.split(' '))).out;
  expect(await ask('job submit --task-id invoice --group shop')).toContain('STORED_LOCALLY');
  const hasTried = async (): Promise<boolean> =>
    mistyped.logged('failstore.drained').length > 0 || (await ask('failstore list')).includes('is a gateway');
  await eventually(hasTried, { everyMs: 200, what: 'the gateway has sent the job to itself' });
  expect(mistyped.logged('failstore.drained')).toEqual([]);
  await mistyped.stop();

  const trackers = [await start('job-tracker --listen 127.0.0.1:0').address()];
  await startGateway(trackers.join());
  const ran: string[] = [];
  const runners = ({ job }: { job: { taskId: string } }): void => void ran.push(job.taskId);
  const worker = new TaskTracker({ trackers, nodeGroup: 'shop', runners, dataDir: false, log: false });
  test.onTestFinished(() => worker.drain());
  await worker.start();
  await eventually(() => ran.length > 0);
  expect(ran).toEqual(['invoice']);
});
