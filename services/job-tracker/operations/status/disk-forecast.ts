import { formatSize } from '../../../../shared/config/kinds.ts';
import { formatDuration } from '../../../../shared/time/duration.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { StoreHealth, StoreWarning } from '../../store/store-health.ts';
import type { WithStatus } from '../../store/status-store.ts';

/** Interval between samples. The pace is that of the last hour, and known after the first interval. */
const sampleEveryMs = 10 * 60_000;
const maxSamples = 7;
const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
/** Longest forecast for the growth of the store, and for what other programs write, which mostly comes in bursts. */
const [ownHorizonMs, othersHorizonMs] = [30 * 24 * hourMs, 6 * hourMs];

export interface DiskForecastOptions {
  store: WithStatus<'oldestArrival' | 'size'>;
  clock: Pick<Clock, 'now' | 'monotonic'>;
  retentionMs: number;
  /** Size limit of the store. Undefined means none. */
  maxBytes: number | undefined;
  /** Space that is kept free: see DiskGuard. */
  reserveBytes: number;
}

/**
 * Predicts when the disk of the store will be full at the pace of the last hour. A store stops growing when its oldest
 * runs reach the retention, or when it reaches its size limit, so it warns only if the disk is full before that.
 */
export class DiskForecast {
  readonly #options: DiskForecastOptions;
  readonly #samples: { at: number; freeBytes: number; storeBytes?: number }[] = [];
  #freeBytes = Infinity;

  constructor(options: DiskForecastOptions) {
    this.#options = options;
  }

  /** Takes the newest free space. */
  sample({ freeBytes }: Pick<StoreHealth, 'freeBytes'>): void {
    if (freeBytes === undefined) return;
    this.#freeBytes = freeBytes;
    const at = this.#options.clock.monotonic();
    if (at - (this.#samples.at(-1)?.at ?? -Infinity) < sampleEveryMs) return;
    this.#samples.push({ at, freeBytes });
    if (this.#samples.length > maxSamples) this.#samples.shift();
  }

  async warnings(): Promise<StoreWarning[]> {
    const { store, clock, retentionMs, maxBytes, reserveBytes } = this.#options;
    if (this.#freeBytes < reserveBytes) {
      const message = `new jobs are refused: the disk of the store has ${formatSize(this.#freeBytes)} left, and --disk-reserve keeps ${formatSize(reserveBytes)} free; free disk space, or lower --disk-reserve`;
      return [{ reason: 'DISK_LOW', message }];
    }
    const storeBytes = await this.#storeBytes();
    const lastsMs = this.#lastsMs();
    if (lastsMs === undefined) return [];
    const { freeBytes = 0, storeBytes: before = storeBytes } = this.#samples[0] ?? {};
    if (2 * (storeBytes - before) < freeBytes - this.#freeBytes) {
      const message = `other programs fill the disk of the store: it will be full in ${about(lastsMs)} at the pace of the last hour; free disk space`;
      return lastsMs > othersHorizonMs ? [] : [{ reason: 'DISK_FILLS', message }];
    }
    if (lastsMs > Math.min(retentionMs, ownHorizonMs)) return [];
    const oldest = await store.status.oldestArrival().catch(() => undefined);
    if (oldest === undefined || lastsMs >= retentionMs - (clock.now() - oldest)) return [];
    if (maxBytes !== undefined && maxBytes - storeBytes <= this.#room) return [];
    const limit =
      maxBytes === undefined
        ? {
            setting: `--retention ${formatDuration(retentionMs)}`,
            wayOut: 'shorten the retention, or set --retention-size',
          }
        : { setting: `--retention-size ${formatSize(maxBytes)}`, wayOut: 'lower it' };
    const message = `the disk of the store will be full in ${about(lastsMs)} at the pace of the last hour, before ${limit.setting} stops its growth; free disk space, or ${limit.wayOut}`;
    return [{ reason: 'DISK_FILLS', message }];
  }

  /** Returns the size of the store, and adds it to the samples that were taken since the last call. */
  async #storeBytes(): Promise<number> {
    if (this.#samples.length === 0) return 0;
    const bytes = await this.#options.store.status.size().catch(() => undefined);
    if (bytes !== undefined) for (const sample of this.#samples) sample.storeBytes ??= bytes;
    return bytes ?? 0;
  }

  /** Returns the time until the disk is full. Undefined if that is not known yet, or free space does not shrink. */
  #lastsMs(): number | undefined {
    const [first] = this.#samples;
    const passedMs = first === undefined ? 0 : this.#options.clock.monotonic() - first.at;
    if (first === undefined || passedMs < sampleEveryMs) return undefined;
    const taken = first.freeBytes - this.#freeBytes;
    return taken <= 0 ? undefined : (this.#room / taken) * passedMs;
  }

  get #room(): number {
    return Math.max(0, this.#freeBytes - this.#options.reserveBytes);
  }
}

function about(ms: number): string {
  const unit = ms < 2 * hourMs ? minuteMs : ms < 48 * hourMs ? hourMs : 24 * hourMs;
  return formatDuration(Math.max(1, Math.floor(ms / unit)) * unit);
}
