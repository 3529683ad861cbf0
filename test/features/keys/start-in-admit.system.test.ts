// System parts: none.
import { expect, it } from 'vitest';
import type { NewJob } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { played } from '../../kit/played.ts';

const node_group = 'shop';

/** Starts an idle worker whose runs last until `finish`. `begun` lists their tasks. */
async function idleShop(workThreads: number) {
  const begun: string[] = [];
  const ends: (() => void)[] = [];
  let isOpen = false;
  const runners = ({ job }: { job: { taskId: string } }): Promise<void> | undefined => {
    begun.push(job.taskId);
    return isOpen ? undefined : new Promise((end) => ends.push(end));
  };
  const lts = await played({ workers: [{ nodeGroup: node_group, runners, workThreads }] });
  await lts.advance('1s');
  return {
    begun,
    client: lts.client,
    submit: (jobs: Omit<NewJob, 'node_group'>[]) => lts.client.submitMany(jobs.map((job) => ({ node_group, ...job }))),
    async finish(): Promise<void> {
      isOpen = true;
      for (const end of ends) end();
      await lts.advance('1s');
    },
  };
}

it('the most urgent job of a call takes the only place of its key', async () => {
  const shop = await idleShop(10);
  await shop.client.limits.setGroup({ node_group, key_max_running: 1 });
  await shop.submit([
    { task_id: 'report', limit_key: 'acme', priority: 200 },
    { task_id: 'invoice', limit_key: 'acme', priority: 1 },
  ]);
  await shop.finish();
  expect(shop.begun).toEqual(['invoice', 'report']);
});

it('a keyed task that a call has twice runs once', async () => {
  const shop = await idleShop(10);
  await shop.submit([1, 2].map(() => ({ task_id: 'sync', limit_key: 'acme' })));
  await shop.finish();
  expect(shop.begun).toEqual(['sync']);
});

it('a large tenant does not take all free slots from a small one in the same call', async () => {
  const shop = await idleShop(50);
  const large = Array.from({ length: 100 }, (_, i) => ({ task_id: `large-${i}`, limit_key: 'large' }));
  await shop.submit([...large, { task_id: 'small', limit_key: 'small' }]);
  await eventually(() => shop.begun.length === 50);
  expect(shop.begun.slice(0, 33)).toContain('small');
  await shop.finish();
});

it('a job whose key has room is executing when its submit returns, and the next one waits', async () => {
  const shop = await idleShop(10);
  await shop.client.limits.setGroup({ node_group, key_max_running: 1 });
  const runs = [];
  for (const task_id of ['first', 'second']) runs.push(...(await shop.submit([{ task_id, limit_key: 'acme' }])));
  const [first, second] = await Promise.all(runs.map((run) => shop.client.get(run)));
  expect([first?.state, second?.state]).toEqual(['INSTANCE_STATE_EXECUTING', 'INSTANCE_STATE_WAITING']);
  expect(first?.last_assigned_at).toBe(first?.created_at);
  await shop.finish();
  expect(shop.begun).toEqual(['first', 'second']);
});
