// Jest runs a test in a realm of its own, and with its own loader of modules.
import { mkdtemp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { JobFailed } from 'light-task-scheduler/client';
import { Scheduler } from 'light-task-scheduler/embedded';
import { jobType } from 'light-task-scheduler/job-type';
import { runOnce, testScheduler } from 'light-task-scheduler/testing';
import { durable } from 'light-task-scheduler/worker';
import { of } from 'rxjs';

const work = jobType({ type: 'work', node_group: 'shop' });
const once = (run: () => unknown): ReturnType<typeof runOnce> => runOnce(work.runner(run), work.job(1));

it('fails a job that returns an Observable, and names the remedy', async () => {
  const ended = await once(() => of('sent'));
  expect(ended).toMatchObject({ outcome: 'FAILED', message: expect.stringContaining('lastValueFrom') });
});

it('keeps message, code and causes of the errors of Node.js', async () => {
  const read = (): Promise<Buffer> => readFile('missing.txt');
  const wrapped = (): Promise<Buffer> => read().catch((cause: unknown) => Promise.reject(new Error('no', { cause })));
  for (const run of [read, wrapped, () => Promise.any([read(), read()])])
    expect((await once(run)).message).toContain("ENOENT: no such file or directory, open 'missing.txt'");
});

it('takes plain values of the outer realm as payloads and results of steps', async () => {
  const value = structuredClone({ orders: [{ id: 1 }] });
  const run = durable(async ({ step, sleep }) => {
    const loaded = await step('load', () => value);
    await sleep('rest', '1d');
    return loaded;
  });
  await using lts = await testScheduler({ workers: { shop: { work: run } } });
  const submitted = await lts.client.submit(work.job(value));
  await lts.advance('1d');
  expect((await lts.client.get(submitted)).message).toBe(JSON.stringify(value));
});

it.each([false, true])('runs an embedded scheduler with a module of runners (ports: %s)', async (ports) => {
  const any = '127.0.0.1:0';
  const lts = await Scheduler.start({
    dataDir: await mkdtemp('data-'),
    ports,
    settings: { listen: any, trackerListen: any, consoleListen: any },
    workers: [{ nodeGroup: 'shop', runners: join(__dirname, '../dist/runners.js') }],
  });
  try {
    expect((await lts.client.run(work.job(7))).message).toBe('7');
    await expect(lts.client.run(work.job(0))).rejects.toBeInstanceOf(JobFailed);
  } finally {
    await lts.drain();
  }
});
