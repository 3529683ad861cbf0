import { JobClient } from '../../../services/job-client/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { storeParent } from '../frame/disk.ts';
import { processorMs } from '../frame/processor.ts';
import { percentilesOf } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { LightWorker } from './light-worker.ts';
import { startTrackers, type Trackers } from './servers.ts';

const group = 'load';
const slots = 1_000;
const perCall = 100;
const callsInFlight = 8;
const longestBacklog = 20_000;
/** One of this many jobs waits for an hour. */
export const waitsOneOf = 200;

/** The work of a tracker in a period. */
export interface LoadCost {
  jobsPerSecond: number;
  /** Processor time of the tracker and its database server, in microseconds. */
  processorUsPerJob: number;
  submitP99Ms: number;
}

/** A tracker with its own store that gets as many jobs as it takes. */
export class FullLoad {
  readonly trackers: Trackers;
  readonly #client: JobClient;
  readonly #worker: LightWorker;
  readonly #submitting: Promise<unknown>;
  #submitsMs: number[] = [];
  #sent = 0;
  #ran = 0;
  #isOver = false;

  private constructor(trackers: Trackers, payload: string) {
    this.trackers = trackers;
    this.#client = new JobClient({ trackers: trackers.addresses });
    this.#worker = new LightWorker(trackers.addresses[0] ?? '', group, slots, async () => {
      this.#ran++;
    });
    this.#submitting = Promise.all(Array.from({ length: callsInFlight }, () => this.#keepSubmitting(payload)));
    // measure() reports the failure.
    this.#submitting.catch(() => undefined);
  }

  /** Runs `work` while a tracker with these arguments is under load. */
  static async during<T>(
    { store, payload }: Options,
    args: string[],
    work: (load: FullLoad) => Promise<T>,
  ): Promise<T> {
    const load = new FullLoad(
      await startTrackers({ parent: storeParent(), store, trackers: 1, args }),
      'x'.repeat(payload),
    );
    try {
      await load.#worker.online();
      return await work(load);
    } finally {
      await load.#stop();
    }
  }

  /** Watches the next `ms` milliseconds. */
  async measure(ms: number): Promise<LoadCost> {
    const [from, ranBefore, tookBefore] = [systemClock.monotonic(), this.#ran, this.#processorMs()];
    this.#submitsMs = [];
    await Promise.race([systemClock.sleep(ms), this.#submitting]);
    const jobs = this.#ran - ranBefore;
    return {
      jobsPerSecond: (jobs / (systemClock.monotonic() - from)) * 1_000,
      processorUsPerJob: ((this.#processorMs() - tookBefore) / jobs) * 1_000,
      submitP99Ms: percentilesOf(Float64Array.from(this.#submitsMs)).p99,
    };
  }

  async #keepSubmitting(payload: string): Promise<void> {
    while (!this.#isOver) {
      const [from, inAnHour] = [systemClock.monotonic(), systemClock.now() + 3_600_000];
      await this.#client.submitMany(
        Array.from({ length: perCall }, () => {
          const number = this.#sent++;
          const waits = number % waitsOneOf === 0 ? { trigger_time: inAnHour } : {};
          return { task_id: `j${number}`, node_group: group, payload, ...waits };
        }),
      );
      this.#submitsMs.push(systemClock.monotonic() - from);
      // Keeps the backlog short, since the whole way of a job is measured.
      while (!this.#isOver && this.#sent - this.#ran > longestBacklog + this.#sent / waitsOneOf)
        await systemClock.sleep(5);
    }
  }

  #processorMs(): number {
    const { servers, postgres } = this.trackers;
    return [...servers, ...(postgres === undefined ? [] : [postgres])].reduce(
      (sum, { pid }) => sum + processorMs(pid),
      0,
    );
  }

  async #stop(): Promise<void> {
    this.#isOver = true;
    await Promise.allSettled([this.#submitting]);
    this.#worker.close();
    await this.#client.close();
    await this.trackers.stop();
  }
}
