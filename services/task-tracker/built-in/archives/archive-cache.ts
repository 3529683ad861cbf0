import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Routes } from '../../../../shared/calls/routes.js';
import type { Script__Output } from '../../../../shared/grpc/generated/lts/v1/Script.js';
import { formatAmount } from '../../../../shared/job/resources.js';
import type { Clock } from '../../../../shared/time/clock.js';
import { Semaphore } from '../../parts/semaphore.js';
import { DoNotRetry } from '../../run/outcome.js';
import { RunFailed } from '../run-failed.js';
import { isOwn, newCacheFolder, removeFolder } from './cache-folder.js';
import { download } from './download.js';
import { fingerprintOf, inspect, unpack } from './unpack.js';

interface CachedArchive {
  /** Holds the verified file `archive` and its content in `files`. */
  folder?: string | undefined;
  /** Fingerprint of `files` as they were unpacked. */
  fingerprint?: string;
  bytes: number;
  /** Number of attempts that wait for it or run in it. */
  users: number;
  running: number;
  preparing: Semaphore;
}

/** The unpacked archives of a worker. Those that no attempt uses give way to new ones, the least recently used first. */
export class ArchiveCache {
  readonly #archives = new Map<string, CachedArchive>();
  readonly #routes: Routes;
  readonly #maxBytes: number;
  readonly #clock: Clock;
  #bytes = 0;

  constructor(routes: Routes, maxBytes: number, clock: Clock) {
    [this.#routes, this.#maxBytes, this.#clock] = [routes, maxBytes, clock];
  }

  /** Calls `work` with the folder of a script's archive. Throws DoNotRetry if the archive is refused. */
  async use<T>(script: Script__Output, signal: AbortSignal, work: (folder: string) => Promise<T>): Promise<T> {
    const [url, sha256] = [new URL(script.archive_url), script.archive_sha256.toLowerCase()];
    // With the server in the key, the cache does not decide whether a job is allowed.
    const key = `${url.origin} ${sha256}`;
    const archive = this.#archives.get(key) ?? { bytes: 0, users: 0, running: 0, preparing: new Semaphore(1) };
    this.#archives.delete(key);
    this.#archives.set(key, archive);
    archive.users++;
    try {
      const folder = await archive.preparing.run(signal, async () => {
        if (archive.running === 0) await this.#prepare(archive, url, sha256, signal);
        archive.running++;
        return join(archive.folder as string, 'files');
      });
      return await work(folder).finally(() => archive.running--);
    } finally {
      if (--archive.users === 0 && archive.folder === undefined) this.#archives.delete(key);
    }
  }

  /** Fetches the archive unless it is there, and unpacks it unless its files are unchanged. */
  async #prepare(archive: CachedArchive, url: URL, sha256: string, signal: AbortSignal): Promise<void> {
    // The host may clean its temporary folder.
    if (archive.folder !== undefined && !isOwn(join(archive.folder, 'archive'))) this.#clear(archive);
    const isNew = archive.folder === undefined;
    archive.folder ??= newCacheFolder();
    const [file, files] = [join(archive.folder, 'archive'), join(archive.folder, 'files')];
    try {
      if (isNew) {
        const reserve = (bytes: number): void => this.#reserve(archive, bytes);
        await download({ url, sha256, file, reserve }, this.#routes, this.#clock, signal);
        await inspect(file, reserve);
      } else if ((await fingerprintOf(files).catch(() => '')) === archive.fingerprint) return;
      await rm(files, { recursive: true, force: true });
      await unpack(file, files);
      archive.fingerprint = await fingerprintOf(files);
    } catch (error) {
      this.#clear(archive);
      throw error;
    }
  }

  #reserve(archive: CachedArchive, bytes: number): void {
    // The next version of an archive must fit beside the one that still runs.
    if (archive.bytes + bytes > this.#maxBytes / 2)
      throw new DoNotRetry(
        `the archive is too large: with its files it may take half of --archive-cache-size, which is ${formatAmount(this.#maxBytes * 1_000, 'B')}`,
      );
    for (const [key, other] of this.#archives) {
      if (this.#bytes + bytes <= this.#maxBytes) break;
      if (other.users > 0) continue;
      this.#clear(other);
      this.#archives.delete(key);
    }
    if (this.#bytes + bytes > this.#maxBytes)
      throw new RunFailed('the archives of running scripts fill the cache; raise --archive-cache-size');
    archive.bytes += bytes;
    this.#bytes += bytes;
  }

  #clear(archive: CachedArchive): void {
    if (archive.folder !== undefined) removeFolder(archive.folder);
    this.#bytes -= archive.bytes;
    [archive.folder, archive.bytes] = [undefined, 0];
  }
}
