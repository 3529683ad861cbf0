import { systemClock } from '../../../shared/time/clock.ts';
import type { Work } from '../contender.ts';
import { serve } from './child.ts';
import { machineNow } from './machine-clock.ts';
import { Witness, type WitnessRecord } from './witness.ts';

/** The worker of a job system. Its task reports the number of its job to the witness. */
export interface Worker {
  /** Resolves when every job that ran so far has ended durably: its result acked, or its row gone. */
  flushed(): Promise<void>;
  close(): Promise<void>;
}

/** An order to wait until `count` different jobs have run since the start. */
export interface Await {
  count: number;
  /** Maximum time without a run. */
  stallMs: number;
}

/** The code of a job. `log` writes a line to the job's log. */
export type Task = (jobNumber: number, log: (text: string) => unknown) => Promise<string> | undefined;

/** Makes this process a worker: calls `open` with the contender's settings and the code of the jobs. */
export function serveWorker<Settings>(open: (settings: Settings, work: Work, task: Task) => Promise<Worker>): void {
  const witness = new Witness();
  let worker: Worker | undefined;
  serve({
    async open([settings, work]: [Settings, Work]) {
      const { application } = work;
      worker = await open(settings, work, (jobNumber, log) => {
        witness.ran(jobNumber);
        return application && runOrder(application.runMs, application.isAwaited ? () => undefined : log);
      });
    },
    distinct: () => witness.distinct,
    ran: (order: Await) => ranOrStalled(witness, order),
    /** Returns the time at which all jobs had ended durably or, if some never ran, at which the others had. */
    async ended(order: Await): Promise<number> {
      await ranOrStalled(witness, order);
      await worker?.flushed();
      return machineNow();
    },
    async close(): Promise<WitnessRecord> {
      await worker?.close();
      return witness.record();
    },
  });
}

async function runOrder(runMs: number, log: Parameters<Task>[1]): Promise<string> {
  await log('begins with the order');
  await systemClock.sleep(runMs);
  await log('has finished the order');
  return 'ok';
}

/** Resolves when a witness has counted enough different jobs, or none for a while. */
export async function ranOrStalled(witness: Witness, order: Await): Promise<void> {
  while (witness.distinct < order.count) {
    const before = witness.runs;
    const stalled = new AbortController();
    const reached = witness.reached(order.count).then(() => stalled.abort());
    await Promise.race([reached, systemClock.sleep(order.stallMs, stalled.signal).catch(() => undefined)]);
    if (witness.runs === before) return;
  }
}
