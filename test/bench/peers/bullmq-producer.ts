import { serveProducer } from '../frame/producer.ts';
import { type BullmqPayload, type BullmqSettings, libraryFor, queueName } from './bullmq-settings.ts';

serveProducer(async ({ server }: BullmqSettings, { application }, received) => {
  const { Queue, QueueEvents } = libraryFor(server);
  const connection = { ...server, maxRetriesPerRequest: null };
  const queue = new Queue<BullmqPayload>(queueName, {
    connection,
    // The log of a job is removed with it.
    defaultJobOptions: { removeOnComplete: application === undefined, removeOnFail: true },
  });
  const events = application && 'host' in server ? new QueueEvents(queueName, { connection }) : undefined;
  // Each caller who waits adds a listener.
  if (application?.isAwaited) queue.setMaxListeners(0);
  else events?.on('completed', ({ returnvalue }) => received(Number(returnvalue)));
  await Promise.all([queue.waitUntilReady(), events?.waitUntilReady()]);
  return {
    getsResults: events !== undefined,
    async submit(jobs) {
      const [first, ...others] = jobs.map(({ number, payload }) => ({
        name: 'bench',
        data: { number, data: payload },
      }));
      if (first === undefined) return;
      if (events && application?.isAwaited)
        received(Number(await (await queue.add(first.name, first.data)).waitUntilFinished(events)));
      else if (others.length === 0) await queue.add(first.name, first.data);
      else await queue.addBulk([first, ...others]);
    },
    close: async () => {
      await Promise.all([queue.close(), events?.close()]);
    },
  };
});
