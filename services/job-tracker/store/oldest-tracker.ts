/**
 * JobTrackers run only beside those of `oldestTracker` and later releases. Older ones would fail on the migrated
 * store, or ignore what newer ones have stored, so nothing migrates a store while one of them runs.
 */
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { isOlder } from '../../../shared/older-releases.ts';
import type { Member } from '../../../shared/registry/registry.ts';

/**
 * The oldest release whose trackers may run beside this one, with the first schemas that only it writes. It is the
 * previous release if a cluster can be upgraded node by node, and this one if all trackers must stop.
 */
export const oldestTracker = { version: '0.26.0', sqliteSchema: 38, postgresSchema: 45 } as const;

/** Throws TRACKERS_RUNNING if one of the registered trackers is older than `oldestTracker`. */
export function refuseOldTrackers(trackers: readonly Member[]): void {
  const old = trackers.filter(({ version }) => isOlder(version, oldestTracker.version));
  if (old.length > 0) throw oldTrackersError(old.map(({ nodeId, version }) => `${nodeId} (${version})`));
}

export function oldTrackersError(names: readonly string[]): LtsError {
  return new LtsError(
    'TRACKERS_RUNNING',
    `the store was not migrated, because JobTrackers older than ${oldestTracker.version} are running: ${names.join(', ')}; stop all JobTrackers of those releases, then try again. One that was killed counts as running until its session has timed out`,
  );
}
