import { EventEmitter, once } from 'node:events';
import { join } from 'node:path';
import type { Routes } from '../../../../shared/calls/routes.ts';
import { formatAmount } from '../../../../shared/job/resources.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { Semaphore } from '../../../../shared/semaphore.ts';
import { DoNotRetry } from '../../run/outcome.ts';
import type { RunnerContext } from '../../run/runner.ts';
import { RunFailed } from '../run-failed.ts';
import { isOwn, newCacheFolder, removeFolder } from './cache-folder.ts';
import { download, type Source } from './download.ts';
import { inspect, removeUnpacked, unpack } from './unpack.ts';

interface CachedArchive {
  /** Holds the verified file `archive`. */
  folder?: string | undefined;
  bytes: number;
  unpackedBytes: number;
  /** Number of attempts that wait for it or run in it. */
  users: number;
  fetching: Semaphore;
}

type Attempt = Pick<RunnerContext, 'signal' | 'log'>;

/**
 * The fetched archives of a worker, and an unpacked copy for each running attempt. Both count towards the size. Unused
 * archives give way first, the least recently used first; then an attempt waits for the end of another.
 */
export class ArchiveCache {
  readonly #archives = new Map<string, CachedArchive>();
  readonly #routes: Routes;
  readonly #maxBytes: number;
  readonly #clock: Clock;
  readonly #events = new EventEmitter().setMaxListeners(0);
  #bytes = 0;
  #copies = 0;

  constructor(routes: Routes, maxBytes: number, clock: Clock) {
    [this.#routes, this.#maxBytes, this.#clock] = [routes, maxBytes, clock];
  }

  /** Calls `work` with a new folder that has the files of a script's archive. Throws DoNotRetry if it is refused. */
  async use<T>(source: Source, attempt: Attempt, work: (folder: string) => Promise<T>): Promise<T> {
    const { key } = source;
    const archive = this.#archives.get(key) ?? { bytes: 0, unpackedBytes: 0, users: 0, fetching: new Semaphore(1) };
    this.#archives.delete(key);
    this.#archives.set(key, archive);
    archive.users++;
    try {
      const file = await archive.fetching.run(() => this.#fetch(archive, source, attempt), attempt.signal);
      const bytes = archive.unpackedBytes;
      await this.#reserve(bytes, 1, attempt);
      try {
        return await inCopy(file, work);
      } finally {
        this.#bytes -= bytes;
        this.#copies--;
      }
    } finally {
      if (--archive.users === 0 && archive.folder === undefined) this.#archives.delete(key);
      this.#events.emit('released');
    }
  }

  /** Fetches and checks the archive unless it is there. Returns its path. */
  async #fetch(archive: CachedArchive, source: Source, { signal, log }: Attempt): Promise<string> {
    // The host may clean its temporary folder.
    if (archive.folder !== undefined && isOwn(join(archive.folder, 'archive'))) return join(archive.folder, 'archive');
    this.#clear(archive);
    archive.folder = newCacheFolder();
    const file = join(archive.folder, 'archive');
    const reserve = async (bytes: number, limited: AbortSignal): Promise<void> => {
      this.#checkSize(archive.bytes + bytes);
      await this.#reserve(bytes, 0, { signal: limited, log });
      archive.bytes += bytes;
    };
    try {
      await download({ ...source, file, reserve }, this.#routes, this.#clock, signal);
      archive.unpackedBytes = await inspect(file, (bytes) => this.#checkSize(archive.bytes + bytes));
      return file;
    } catch (error) {
      this.#clear(archive);
      throw error;
    }
  }

  #checkSize(bytes: number): void {
    // The next version of an archive must fit beside the one that still runs.
    if (bytes > this.#maxBytes / 2)
      throw new DoNotRetry(
        `the archive is too large: with its files it may take half of --archive-cache-size, which is ${formatAmount(this.#maxBytes * 1_000, 'B')}`,
      );
  }

  async #reserve(bytes: number, copies: 0 | 1, { signal, log }: Attempt): Promise<void> {
    for (let waits = 0; !this.#makeRoom(bytes); waits++) {
      if (this.#copies === 0)
        throw new RunFailed('the archives of starting scripts fill the cache; raise --archive-cache-size');
      if (waits === 0) log.warn('waiting, because running scripts fill the cache; raise --archive-cache-size');
      await once(this.#events, 'released', { signal }).catch(() => signal.throwIfAborted());
    }
    this.#bytes += bytes;
    this.#copies += copies;
  }

  /** Drops unused archives until the bytes fit. Returns whether they do. */
  #makeRoom(bytes: number): boolean {
    for (const [key, other] of this.#archives) {
      if (this.#bytes + bytes <= this.#maxBytes) break;
      if (other.users > 0) continue;
      this.#clear(other);
      this.#archives.delete(key);
    }
    return this.#bytes + bytes <= this.#maxBytes;
  }

  #clear(archive: CachedArchive): void {
    if (archive.folder !== undefined) removeFolder(archive.folder);
    this.#bytes -= archive.bytes;
    [archive.folder, archive.bytes] = [undefined, 0];
  }
}

async function inCopy<T>(file: string, work: (folder: string) => Promise<T>): Promise<T> {
  const parent = newCacheFolder();
  try {
    await unpack(file, join(parent, 'files'));
    return await work(join(parent, 'files'));
  } finally {
    await removeUnpacked(parent);
  }
}
