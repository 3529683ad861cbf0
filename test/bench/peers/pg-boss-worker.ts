import { systemClock } from '../../../shared/time/clock.ts';
import { serveWorker } from '../frame/worker.ts';
import { queueName, startBoss } from './pg-boss.ts';

const anyActive = "SELECT 1 FROM pgboss.job WHERE state = 'active' LIMIT 1";

serveWorker(async (url: string, { workers: shape }, task) => {
  const boss = await startBoss(url);
  const options = { batchSize: shape?.slots, burstWhenBatchFull: true, pollingIntervalSeconds: 0.5 };
  await boss.work(queueName, options, async (jobs) => {
    await Promise.all(jobs.map(async ({ data }) => task(data.number, () => undefined)));
  });
  return {
    async flushed(): Promise<void> {
      while ((await boss.getDb().executeSql(anyActive)).rows.length > 0) await systemClock.sleep(5);
    },
    close: () => boss.stop(),
  };
});
