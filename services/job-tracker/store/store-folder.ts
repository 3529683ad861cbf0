import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeDataFolder } from '../../../shared/disk/data-folder.ts';
import { networkDiskOf } from '../../../shared/disk/network-disk.ts';
import { LtsError, messageOf } from '../../../shared/errors/lts-error.ts';
import { requireNativeBuild } from '../../../shared/failstore/native-build.ts';
import { isHeld, type OwnerLock, requireWritable, takeOwnerLock } from '../../../shared/failstore/owner-lock.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { makePrivateFolder } from '../../../shared/disk/private-files.ts';

const otherFolder = 'choose another --data-dir (trackers share one only with a ZooKeeper)';
const drainMark = ' (draining)';

export function makeFolder(dataDir: string, log: Logger): void {
  makeDataFolder(dataDir);
  try {
    makePrivateFolder(dataDir);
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
export function lockAlone(dataDir: string, remedy = otherFolder): OwnerLock {
  const holderFile = join(dataDir, 'owner.pid');
  const lock = takeOwnerLock(dataDir);
  if (lock === undefined)
    throw new LtsError('STORE_LOCKED', `process ${holderIn(holderFile)} holds ${dataDir}; end it, or ${remedy}`);
  try {
    writeFileSync(holderFile, `${process.pid}\n`);
  } catch (error) {
    lock.release();
    throw new LtsError('STORE_FAILED', `cannot write ${holderFile}: ${messageOf(error)}`, { cause: error });
  }
  return lock;
}

/** Locks the data folder for the scheduler of an application, once a holder that drains has ended. */
export async function lockAfterDrain(dataDir: string, draining: AbortSignal, clock: Clock): Promise<OwnerLock> {
  const holderFile = join(dataDir, 'owner.pid');
  while (holderIn(holderFile).endsWith(drainMark) && isHeld(dataDir)) await clock.sleep(100);
  const lock = lockAlone(dataDir, 'share a PostgreSQL with the option replicas: true');
  draining.addEventListener('abort', () => {
    try {
      writeFileSync(holderFile, `${process.pid}${drainMark}\n`);
    } catch {
      // Without the mark, the next process is refused.
    }
  });
  return lock;
}

/** Returns the id of the process that holds the data folder. */
export function holderOf(dataDir: string): string {
  return holderIn(join(dataDir, 'owner.pid'));
}

/** Returns the holder for the error message, because the lock itself does not name it. */
function holderIn(holderFile: string): string {
  try {
    return readFileSync(holderFile, 'utf8').trim();
  } catch {
    return '(unknown)';
  }
}
