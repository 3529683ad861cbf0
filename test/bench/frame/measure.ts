import { systemClock } from '../../../shared/time/clock.ts';
import type { Measurement, Work } from '../contender.ts';
import type { Child } from './child.ts';
import { machineNow } from './machine-clock.ts';
import { processorMs } from './processor.ts';
import type { SubmitOrder, Submitted } from './producer.ts';
import { percentilesOf } from './statistics.ts';
import type { WitnessRecord } from './witness.ts';

/** Time without a run after which missing jobs count as lost. */
const stallMs = 20_000;
/**
 * Pause after the start of a job, in which every contender stores its end and becomes idle again. Nobody is asked
 * whether that has happened, because polling would keep some contenders busy and others not.
 */
const idleMs = 15;
/** Number of jobs at the end of the warm-up that have this pause, too. */
export const idleWarmUp = 50;
/** Interval at which several worker processes are asked for their progress. */
const pollMs = 20;

/** The processes of a contender. */
export interface Processes {
  producer: Child;
  workers: readonly Child[];
  /** Lets the workers begin. */
  openWorkers(): Promise<void>;
  /** Process ids of its servers. */
  servers: readonly number[];
}

/** Lets the producer and the workers of a contender do the work, then closes them. */
export async function measure(processes: Processes, work: Work): Promise<Measurement> {
  const { producer, workers } = processes;
  const order = { batch: work.batch, inFlight: work.inFlight, payload: work.payload };
  const paceAt = (first: number): Partial<SubmitOrder> =>
    first < work.warmUp ? { inFlight: work.warmUpInFlight ?? work.inFlight } : { rate: work.rate };
  const submit = (first: number, count: number): Promise<Submitted> =>
    producer.call('submit', { ...order, ...paceAt(first), first, count } satisfies SubmitOrder);
  const ended = async (count: number): Promise<number> => {
    const at = await allEnded(workers, count);
    return work.application === undefined ? at : producer.call('received', { count, stallMs });
  };
  const each = async (first: number, count: number): Promise<Submitted> => {
    const [at, tookMs] = [new Float64Array(count), new Float64Array(count)];
    for (let index = 0; index < count; index++) {
      await systemClock.sleep(idleMs);
      const one = await submit(first + index, 1);
      at.set(one.at, index);
      tookMs.set(one.tookMs, index);
      await workers[0]?.call('ran', { count: first + index + 1, stallMs });
    }
    return { at, tookMs };
  };
  const submitPart = work.scenario === 'latency' ? each : submit;
  const pids = [...processes.servers, producer.pid, ...workers.map(({ pid }) => pid)];
  const usedMs = (): number => pids.reduce((sum, pid) => sum + processorMs(pid), 0);

  const queued = work.scenario === 'backlog' ? await submit(0, work.jobs) : undefined;
  if (queued === undefined) {
    await processes.openWorkers();
    const busy = work.scenario === 'latency' ? Math.max(0, work.warmUp - idleWarmUp) : 0;
    await submit(0, busy);
    await ended(busy);
    await submitPart(busy, work.warmUp - busy);
    await ended(work.warmUp);
  }
  const [usedBefore, begunAt] = [usedMs(), machineNow()];
  const submitted = queued ?? (await submitPart(work.warmUp, work.jobs));
  if (queued !== undefined) await processes.openWorkers();
  const tookMs = (await ended(work.warmUp + work.jobs)) - (queued ? begunAt : (submitted.at[0] ?? begunAt));
  const processorUs = ((usedMs() - usedBefore) * 1_000) / work.jobs;
  const wrongResults = await producer.call<number>('close');
  const records = await Promise.all(workers.map((worker) => worker.call<WitnessRecord>('close')));
  return { ...judge(work, submitted, tookMs, records), processorUs, wrongResults };
}

/** Returns the time at which this many jobs had ended durably or, if some never ran, at which the others had. */
async function allEnded(workers: readonly Child[], count: number): Promise<number> {
  for (let [before, sinceMs] = [0, 0]; workers.length > 1 && sinceMs < stallMs; await systemClock.sleep(pollMs)) {
    const ran = (await Promise.all(workers.map((worker) => worker.call<number>('distinct')))).reduce((a, b) => a + b);
    if (ran >= count) break;
    [before, sinceMs] = [ran, ran === before ? sinceMs + pollMs : 0];
  }
  const order = { count: workers.length > 1 ? 0 : count, stallMs };
  return Math.max(...(await Promise.all(workers.map((worker) => worker.call<number>('ended', order)))));
}

function judge(
  work: Work,
  submitted: Submitted,
  tookMs: number,
  records: readonly WitnessRecord[],
): Omit<Measurement, 'processorUs' | 'wrongResults'> {
  const waits: number[] = [];
  let lost = 0;
  let runs = 0;
  for (let index = 0; index < work.jobs; index++) {
    const number = work.warmUp + index;
    runs += records.reduce((sum, record) => sum + (record.runs[number] ?? 0), 0);
    const startedAt = records.find((record) => record.runs[number])?.startedAt[number];
    if (startedAt === undefined) lost += 1;
    else waits.push(startedAt - (submitted.at[index] ?? Number.NaN));
  }
  return {
    jobsPerSecond: ((work.jobs - lost) / tookMs) * 1_000,
    submitToStartMs: percentilesOf(Float64Array.from(waits)),
    callMs: percentilesOf(submitted.tookMs).p50,
    lost,
    duplicates: runs - (work.jobs - lost),
  };
}
