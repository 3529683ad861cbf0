/**
 * JobTrackers run only beside those of their own and of the previous release. Older ones would fail on the migrated
 * store, or ignore what newer ones have stored, so nothing migrates a store while one of them runs.
 */
import { LtsError } from '../../../shared/errors/lts-error.js';
import { isOlder } from '../../../shared/older-releases.js';
import type { Member } from '../../../shared/registry/registry.js';

/** The release before this one, with the versions of its schemas. Update it when the work on a new release begins. */
export const previousRelease = { version: '0.25.0', sqliteSchema: 37, postgresSchema: 44 } as const;

/** Throws TRACKERS_RUNNING if one of the registered trackers is older than the previous release. */
export function refuseOldTrackers(trackers: readonly Member[]): void {
  const old = trackers.filter(({ version }) => isOlder(version, previousRelease.version));
  if (old.length > 0) throw oldTrackersError(old.map(({ nodeId, version }) => `${nodeId} (${version})`));
}

export function oldTrackersError(names: readonly string[]): LtsError {
  return new LtsError(
    'TRACKERS_RUNNING',
    `the store was not migrated, because JobTrackers older than ${previousRelease.version} are running: ${names.join(', ')}; stop all JobTrackers of those releases, then try again. One that was killed counts as running until its session has timed out`,
  );
}
