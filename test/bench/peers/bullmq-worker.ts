import type { Job } from 'bullmq';
import { serveWorker } from '../frame/worker.ts';
import { type BullmqPayload, type BullmqSettings, libraryFor, queueName } from './bullmq-settings.ts';

serveWorker(async ({ server, concurrency }: BullmqSettings, { workers: shape }, task) => {
  const { Worker } = libraryFor(server);
  let started = 0;
  let ended = 0;
  let wake: (() => void) | undefined;
  const run = async (job: Job<BullmqPayload>): Promise<number | undefined> => {
    started += 1;
    const running = task(job.data.number, (text) => job.log(text));
    // The event of a completed job names it only by this value.
    return running?.then(() => job.data.number);
  };
  const options = { connection: { ...server, maxRetriesPerRequest: null }, concurrency: shape?.slots ?? concurrency };
  const workers = Array.from({ length: shape?.perProcess ?? 1 }, () =>
    new Worker<BullmqPayload>(queueName, run, options).on('completed', () => {
      ended += 1;
      if (ended >= started) wake?.();
    }),
  );
  await Promise.all(workers.map((worker) => worker.waitUntilReady()));
  return {
    async flushed() {
      while (ended < started) await new Promise<void>((resolve) => (wake = resolve));
    },
    close: async () => {
      await Promise.all(workers.map((worker) => worker.close()));
    },
  };
});
