import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeDataFolder } from '../../../shared/disk/data-folder.js';
import { networkDiskOf } from '../../../shared/disk/network-disk.js';
import { LtsError, messageOf } from '../../../shared/errors/lts-error.js';
import { requireNativeBuild } from '../../../shared/failstore/native-build.js';
import { type OwnerLock, requireWritable, takeOwnerLock } from '../../../shared/failstore/owner-lock.js';
import type { Logger } from '../../../shared/log/logger.js';

export function makeFolder(dataDir: string, log: Logger): void {
  makeDataFolder(dataDir);
  try {
    mkdirSync(dataDir, { recursive: true });
  } catch (error) {
    requireWritable(dataDir);
    throw new LtsError(
      'CONFIG_INVALID',
      `data-dir: cannot make the folder ${dataDir}: ${messageOf(error)}; choose another --data-dir`,
      { cause: error },
    );
  }
  requireWritable(dataDir, (name) => /^(queue\.db|owner\.)/.test(name));
  requireNativeBuild();
  const network = networkDiskOf(dataDir);
  if (network === undefined) return;
  const what = `${dataDir} is on ${network}, where the locks of SQLite do not protect against other hosts; use a local disk, or PostgreSQL`;
  // Earlier releases accepted some of these folders, so an existing store is still opened.
  if (!existsSync(join(dataDir, 'queue.db'))) throw new LtsError('CONFIG_INVALID', `data-dir: ${what}`);
  log.warn('store.failed', { operation: 'open', what });
}

/** Locks the data folder. Without a registry, nothing else keeps two trackers from fencing each other in turn. */
export function lockAlone(dataDir: string): OwnerLock {
  const holderFile = join(dataDir, 'owner.pid');
  const lock = takeOwnerLock(dataDir);
  if (lock === undefined)
    throw new LtsError(
      'STORE_LOCKED',
      `process ${holderIn(holderFile)} holds ${dataDir}; end it, or choose another --data-dir (trackers share one only with a ZooKeeper)`,
    );
  writeFileSync(holderFile, `${process.pid}\n`);
  return lock;
}

/** Returns the holder for the error message, because the lock itself does not name it. */
function holderIn(holderFile: string): string {
  try {
    return readFileSync(holderFile, 'utf8').trim();
  } catch {
    return '(unknown)';
  }
}
