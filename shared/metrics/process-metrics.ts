import { monitorEventLoopDelay } from 'node:perf_hooks';
import { version } from '../version.ts';
import { tzdataVersion } from '../schedule/tzdata.ts';
import type { Clock, Timer } from '../time/clock.ts';
import { every } from '../time/every.ts';
import { Scrape } from './scrape.ts';

/** Interval at which the event loop is sampled. Each sample of Node.js includes it. Shorter ones cost idle CPU. */
const resolutionMs = 100;
const windowMs = 10_000;
const keptWindows = 6;

/** The metrics that every process has. A scrape resets nothing, so several servers can scrape one process. */
export class ProcessMetrics {
  readonly #role: string;
  readonly #startedAt: number;
  readonly #delays = monitorEventLoopDelay({ resolution: resolutionMs });
  /** The longest sample of each past window, in nanoseconds. */
  #pastMaxNs: number[] = [];
  readonly #timer: Timer;

  /** @param role name of the service */
  constructor(role: string, clock: Clock) {
    this.#role = role;
    this.#startedAt = Math.round(clock.now() - process.uptime() * 1_000);
    this.#delays.enable();
    this.#timer = every(clock, windowMs, () => {
      // A reset drops the sample that is under way. After a stall, that one must be recorded first.
      clock.soon(() => {
        this.#pastMaxNs = [...this.#pastMaxNs.slice(1 - keptWindows), this.#delays.max];
        this.#delays.reset();
      });
    });
  }

  text(): string {
    const scrape = new Scrape();
    const { user, system } = process.cpuUsage();
    const { rss, heapUsed } = process.memoryUsage();
    const lagMs = Math.max(this.#delays.max, ...this.#pastMaxNs) / 1e6 - resolutionMs;
    scrape.add('lts_build_info', [this.#role, version, tzdataVersion], 1);
    scrape.add('process_cpu_seconds_total', [], (user + system) / 1e6);
    scrape.add('process_resident_memory_bytes', [], rss);
    scrape.add('process_start_time_seconds', [], this.#startedAt / 1_000);
    scrape.add('nodejs_heap_size_used_bytes', [], heapUsed);
    scrape.add('nodejs_eventloop_lag_max_seconds', [], Math.max(0, Math.round(lagMs)) / 1_000);
    return scrape.text();
  }

  close(): void {
    this.#timer.cancel();
    this.#delays.disable();
  }
}
