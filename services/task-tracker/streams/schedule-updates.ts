import type { JobContext } from '../run/job-context.ts';
import { type CheckedStream, withJobSettings } from './stream-options.ts';

const intervalMs = 5_000;
/** Maximum time for which a stream waits for the answer. It works without a tracker too. */
const waitMs = 1_000;

/** Returns a function that reads the settings of the run's schedule, unless it has done so lately. */
export function scheduleUpdates(
  context: JobContext,
  ofCode: CheckedStream,
  apply: (stream: CheckedStream) => void,
): () => Promise<void> | undefined {
  const { calls, clock, signal, instanceId: instance_id, job } = context;
  const request = { instance_id, node_group: job.nodeGroup, without_payload: true, with_schedule_stream: true };
  let nextAt = -Infinity;
  const read = async (): Promise<void> => {
    nextAt = Infinity;
    try {
      const { schedule_stream: settings } = await calls.call(signal, 'AdminService/GetInstance', request);
      if (settings) apply(withJobSettings(ofCode, settings));
    } catch {
      // The settings stay until the next read.
    }
    nextAt = clock.monotonic() + intervalMs;
  };
  return () => {
    if (clock.monotonic() < nextAt) return undefined;
    return new Promise((resolve) => {
      const timer = clock.after(waitMs, resolve);
      void read().then(() => resolve(timer.cancel()));
    });
  };
}
