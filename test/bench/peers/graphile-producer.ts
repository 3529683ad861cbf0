import { Logger, makeWorkerUtils } from 'graphile-worker';
import pg from 'pg';
import { serveProducer } from '../frame/producer.ts';
import { type GraphilePayload, type GraphileSettings, rethrow, taskName } from './graphile-settings.ts';

serveProducer(async (settings: GraphileSettings, { keys }) => {
  const pgPool = new pg.Pool({ connectionString: settings.url, max: settings.maxPoolSize });
  pgPool.on('error', rethrow).on('connect', (client) => void client.on('error', rethrow));
  const utils = await makeWorkerUtils({ pgPool, logger: new Logger(() => () => undefined) });
  await utils.migrate();
  return {
    async submit(jobs) {
      const [first, ...others] = jobs.map(({ number, payload }) => ({
        identifier: taskName,
        payload: { number, data: payload } satisfies GraphilePayload,
        ...(keys && { queueName: `customer-${number % keys.count}` }),
      }));
      if (first === undefined) return;
      if (others.length === 0) await utils.addJob(first.identifier, first.payload, first);
      else await utils.addJobs([first, ...others]);
    },
    async close() {
      await utils.release();
      await pgPool.end();
    },
  };
});
