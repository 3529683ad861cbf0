/** Reads the version of a store's schema without migrating it. */
import { dirname } from 'node:path';
import { isHeld } from '../../../../shared/failstore/owner-lock.ts';
import { oldTrackersError, oldestTracker } from '../oldest-tracker.ts';
import { holderOf } from '../store-folder.ts';
import { openForReading } from './database.ts';
import { latestVersion, schemaVersion } from './migrate.ts';

export function storedSchema(file: string): number {
  const db = openForReading(file);
  try {
    return schemaVersion(db);
  } finally {
    db.close();
  }
}

/** Whether the store has a schema below this one. False for a missing or unreadable file, which its opening reports. */
export function isOutdated(file: string, schema: number = latestVersion()): boolean {
  try {
    const stored = storedSchema(file);
    return stored > 0 && stored < schema;
  } catch {
    return false;
  }
}

/**
 * Throws TRACKERS_RUNNING if a tracker without a registry holds the store's folder and is older than
 * `oldestTracker`, which would have migrated the store.
 */
export function refuseOldHolder(file: string): void {
  const folder = dirname(file);
  if (isOutdated(file, oldestTracker.sqliteSchema) && isHeld(folder))
    throw oldTrackersError([`process ${holderOf(folder)}`]);
}
