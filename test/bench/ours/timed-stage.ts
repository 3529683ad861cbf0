import { Child } from '../frame/child.ts';
import { machineNow } from '../frame/machine-clock.ts';
import { storeParent } from '../frame/disk.ts';
import type { Options } from '../options.ts';
import { putCalendar } from './bench-calendar.ts';
import { allOwn, startTrackers, type Trackers } from './servers.ts';
import type { LtsSettings } from './settings.ts';
import type { TimedJobs, TimedSettings } from './timed-jobs.ts';

const workThreads = 1_000;
const longestStartMs = 300_000;

/** One tracker with timed jobs, their producer and their workers. */
export class TimedStage {
  readonly producer: Child;
  readonly worker: Child;
  readonly #trackers: Trackers;
  readonly #groups: number;

  private constructor(trackers: Trackers, groups: number) {
    this.#trackers = trackers;
    this.#groups = groups;
    this.producer = new Child(new URL('./timed-producer.js', import.meta.url));
    this.worker = new Child(new URL('./timed-worker.js', import.meta.url));
  }

  static async start({ store, groups, payload, calendar }: Options): Promise<TimedStage> {
    const trackers = await startTrackers({ parent: storeParent(), store, trackers: 1 });
    const stage = new TimedStage(trackers, groups);
    if (calendar) await stage.putCalendar(0);
    await stage.producer.call('open', {
      trackers: trackers.addresses,
      groups,
      payload: 'x'.repeat(payload),
      calendar,
    } satisfies Pick<LtsSettings, 'trackers'> & TimedSettings);
    return stage;
  }

  get trackerPid(): number {
    return this.#trackers.servers[0]?.pid ?? -1;
  }

  /** Returns how many jobs were acked a second. */
  submit(jobs: TimedJobs): Promise<number> {
    return this.producer.call('submit', jobs);
  }

  putCalendar(version: number): Promise<void> {
    return putCalendar(this.#trackers, version);
  }

  openWorker(): Promise<void> {
    const { addresses, folder } = this.#trackers;
    return this.worker.call('open', {
      trackers: addresses,
      folder,
      groups: this.#groups,
      workThreads,
    } satisfies LtsSettings);
  }

  /** Restarts the tracker, and returns the milliseconds until it owns all partitions. */
  async restart(): Promise<number> {
    const [server] = this.#trackers.servers;
    await server?.kill('SIGTERM');
    const begun = machineNow();
    server?.restart();
    await allOwn(this.#trackers.addresses, { timeoutMs: longestStartMs });
    return machineNow() - begun;
  }

  async stop(): Promise<void> {
    await this.producer.end();
    await this.worker.end();
    await this.#trackers.stop();
  }
}
