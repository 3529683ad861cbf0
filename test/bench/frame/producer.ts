import { randomBytes } from 'node:crypto';
import { systemClock } from '../../../shared/time/clock.ts';
import type { Work } from '../contender.ts';
import { serve } from './child.ts';
import { machineNow } from './machine-clock.ts';
import { Witness } from './witness.ts';
import { type Await, ranOrStalled } from './worker.ts';

/** One job. Its number is unique in a store. */
export interface BenchJob {
  number: number;
  /** Printable bytes, the same for all jobs, so that they cost the same as text. */
  payload: string;
}

/** The submitting side of a job system. */
export interface Producer {
  /** Submits one batch in one call; resolves when every job of it is acked as durable, throws when one is not. */
  submit(jobs: BenchJob[]): Promise<void>;
  close(): Promise<void>;
  /** Whether results come back to it. */
  getsResults?: boolean;
}

/** An order to submit the jobs `first` to `first + count - 1`. */
export interface SubmitOrder {
  first: number;
  count: number;
  batch: number;
  inFlight: number;
  payload: number;
  /** Jobs a second. Default: as fast as possible. */
  rate?: number | undefined;
}

/** Time at which each job's submit call began, by the machine's clock. Index 0 is job `first`. */
export interface Submitted {
  at: Float64Array;
  /** Duration of that call. */
  tookMs: Float64Array;
}

/**
 * Makes this process a producer: calls `open` with the contender's settings and the function that takes each result,
 * then submits jobs as the parent orders.
 */
export function serveProducer<Settings>(
  open: (settings: Settings, work: Work, received: (jobNumber: number) => void) => Promise<Producer>,
): void {
  const results = new Witness();
  let expected = 0;
  let producer: Producer | undefined;
  serve({
    async open([settings, work]: [Settings, Work]) {
      producer = await open(settings, work, (jobNumber) => results.ran(jobNumber));
    },
    submit(order: SubmitOrder): Promise<Submitted> {
      if (producer === undefined) throw new Error('submit before open');
      return submitAll(producer, order);
    },
    /** Returns the time at which the results had come. */
    async received(order: Await): Promise<number> {
      expected = producer?.getsResults === true ? order.count : 0;
      await ranOrStalled(results, { ...order, count: expected });
      return machineNow();
    },
    /** Returns the number of results that are missing or came again. */
    async close(): Promise<number> {
      await producer?.close();
      return expected - results.distinct + (results.runs - results.distinct);
    },
  });
}

/** Keeps `inFlight` calls going until all jobs are submitted; every caller is a loop of its own. */
async function submitAll(producer: Producer, order: SubmitOrder): Promise<Submitted> {
  const [at, tookMs] = [new Float64Array(order.count), new Float64Array(order.count)];
  const payload = randomBytes(order.payload).toString('base64').slice(0, order.payload);
  const begunAt = machineNow();
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < order.count) {
      const from = next;
      next = Math.min(order.count, from + order.batch);
      const jobs = Array.from({ length: next - from }, (_, index): BenchJob => ({
        number: order.first + from + index,
        payload,
      }));
      const waitMs = order.rate === undefined ? 0 : begunAt + (from / order.rate) * 1_000 - machineNow();
      if (waitMs > 0) await systemClock.sleep(waitMs);
      at.fill(machineNow(), from, from + jobs.length);
      await producer.submit(jobs);
      tookMs.fill(machineNow() - (at[from] ?? 0), from, from + jobs.length);
    }
  };
  await Promise.all(Array.from({ length: order.inFlight }, caller));
  return { at, tookMs };
}
