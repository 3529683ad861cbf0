import pg from 'pg';
import { expect, it, onTestFinished } from 'vitest';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import { startOfOrder } from '../../../services/job-tracker/store/ready-key.ts';
import { seekReady } from '../../../services/job-tracker/store/postgres/reads/owner-reads.ts';
import { createPostgresStore } from '../../../services/job-tracker/store/postgres/postgres-store.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { admit, OpenStore } from './fixture.ts';

/** Stores a backlog and one job of another type behind it. Returns the arrival of that job. */
async function mailBehind(store: QueueStore, thousands: number): Promise<number> {
  const open = await OpenStore.of(store);
  for (let from = 0; from < thousands; from++)
    await open.commit(Array.from({ length: 1_000 }, (_, i) => admit({ taskId: `${from} ${i}`, type: 'slow' })));
  return open.admitted({ type: 'mail' });
}

it('PostgreSQL seeks a type with a few pages whatever its statistics say', async () => {
  const server = await startPostgres();
  const store = createPostgresStore({ url: server.url, cluster: 'test', partitions: 1 });
  const client = new pg.Client({ connectionString: server.url });
  onTestFinished(async () => {
    await client.end();
    await store.close();
    await server.stop();
  });
  await client.connect();
  const seq = await mailBehind(store, 20);
  const pages = async (): Promise<number> => {
    const explained = await seekReady(
      (text, values) => client.query(`EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) ${text}`, values as unknown[]),
      'group',
      startOfOrder,
      ['mail', 'scan'],
    );
    return Number(/"Shared Hit Blocks":(\d+)/.exec(JSON.stringify(explained))?.[1]);
  };
  expect(await pages()).toBeLessThan(40);
  await client.query('ANALYZE lts.live');
  expect(await pages()).toBeLessThan(40);
  expect(await store.seekReady('group', startOfOrder, ['mail'])).toMatchObject({ seq });
});
