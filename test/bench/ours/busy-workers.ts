import { systemClock } from '../../../shared/time/clock.ts';
import { serve } from '../frame/child.ts';
import { machineNow } from '../frame/machine-clock.ts';
import { percentilesOf } from '../frame/statistics.ts';
import { LightWorker } from './light-worker.ts';
import { type LtsSettings, nodeGroupOf } from './settings.ts';

/** Duration of each run, and of the measurement. */
export interface BusyOrder {
  runMs: number;
  warmUp: Span;
  watch: Span;
}

/** Ends after this time, or as soon as this many runs have started, since the backlog must last for all of them. */
export interface Span {
  ms: number;
  runs: number;
}

/** Results of the measurement. */
export interface BusyRecord {
  perSecond: number;
  /** Time from the end of a run, which frees a slot, to the next start in the same worker. */
  slotWaitMs: { p50: number; p99: number };
}

/** Workers in this process that are always busy, one for each group. */
let runMs = 0;
let watching = false;
let started = 0;
let enough = { runs: Infinity, reached: (): void => undefined };
let waits: number[] = [];
let workers: LightWorker[] = [];

async function run(free: number[]): Promise<void> {
  const freedAt = free.shift();
  started += 1;
  if (started === enough.runs) enough.reached();
  if (watching && freedAt !== undefined) waits.push(machineNow() - freedAt);
  if (runMs > 0) await systemClock.sleep(runMs);
  free.push(machineNow());
}

/** Returns how many runs started in how many milliseconds. */
async function pass({ ms, runs }: Span): Promise<{ started: number; tookMs: number }> {
  const from = machineNow();
  started = 0;
  await Promise.race([systemClock.sleep(ms), new Promise<void>((reached) => (enough = { runs, reached }))]);
  return { started, tookMs: machineNow() - from };
}

serve({
  async open({ trackers: [tracker], groups, workThreads }: LtsSettings) {
    if (tracker === undefined) throw new Error('there is no tracker');
    workers = Array.from({ length: groups }, (_, group) => {
      const free: number[] = [];
      return new LightWorker(tracker, nodeGroupOf(group, groups), Math.ceil(workThreads / groups), () => run(free));
    });
    await Promise.all(workers.map((worker) => worker.online()));
  },
  async watch(order: BusyOrder): Promise<BusyRecord> {
    runMs = order.runMs;
    await pass(order.warmUp);
    waits = [];
    watching = true;
    const watched = await pass(order.watch);
    watching = false;
    return {
      perSecond: (watched.started / watched.tookMs) * 1_000,
      slotWaitMs: percentilesOf(Float64Array.from(waits)),
    };
  },
  close() {
    for (const worker of workers) worker.close();
  },
});
