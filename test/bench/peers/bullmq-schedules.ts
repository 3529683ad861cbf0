import { Queue, Worker } from 'bullmq';
import { serve } from '../frame/child.ts';
import { machineNow } from '../frame/machine-clock.ts';
import { StartRecord } from '../frame/start-record.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { type BullmqSettings, queueName } from './bullmq-settings.ts';

const everyMs = 60_000;
const callsInFlight = 64;
const record = new StartRecord();
let queue: Queue | undefined;
let worker: Worker | undefined;

/** Adds job schedulers that fire once a minute, spread evenly, and returns how many were acked a second. */
async function load(count: number): Promise<number> {
  const begun = machineNow();
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < count) {
      const number = next++;
      await queue?.upsertJobScheduler(
        `schedule-${number}`,
        { every: everyMs, offset: Math.floor((number / count) * everyMs) },
        { name: 'bench', data: { number }, opts: { removeOnComplete: true, removeOnFail: true } },
      );
    }
  };
  await Promise.all(Array.from({ length: callsInFlight }, caller));
  return (count / (machineNow() - begun)) * 1_000;
}

serve({
  async open({ server, concurrency }: BullmqSettings) {
    queue = new Queue(queueName, { connection: { ...server, maxRetriesPerRequest: null } });
    worker = new Worker<{ number: number }>(
      queueName,
      // The id of a scheduled job ends with its time.
      async ({ data, id }) => {
        record.add(data.number, Number(id?.slice(id.lastIndexOf(':') + 1)), systemClock.now());
      },
      { connection: { ...server, maxRetriesPerRequest: null }, concurrency },
    );
    await queue.waitUntilReady();
    await worker.waitUntilReady();
  },
  load,
  starts: () => record.all(),
  async close() {
    await worker?.close();
    await queue?.close();
  },
});
