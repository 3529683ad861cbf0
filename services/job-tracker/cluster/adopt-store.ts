import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LtsError, messageOf } from '../../../shared/errors/lts-error.ts';
import type { Member, Registry } from '../../../shared/registry/registry.ts';
import { withDeadline } from '../../../shared/time/deadline.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { isOlder } from '../../../shared/older-releases.ts';
import { oldestTracker, refuseOldTrackers } from '../store/oldest-tracker.ts';
import type { AdoptedStore } from '../store/store-tools.ts';
import { adoptionDocument, partsOf, storeDocument, storeName, storeNamedBy } from './store-identity.ts';
import { newId } from '../../../shared/ids.ts';

const answerTimeoutMs = 10_000;

/** Returns the registered trackers. Rejects with DEADLINE_PASSED when the registry does not answer. */
export async function registeredTrackers(registry: Registry, clock: Clock): Promise<readonly Member[]> {
  let subscription: { close(): void } | undefined;
  const answer = new Promise<readonly Member[]>(
    (resolve) => (subscription = registry.watchMembers('job-tracker', resolve)),
  );
  try {
    return await withDeadline(answer, answerTimeoutMs, 'asking the registry for its trackers', clock);
  } finally {
    subscription?.close();
  }
}

/**
 * Refuses to change the cluster's store while trackers are registered, because they would continue with the old one.
 */
export function refuseTrackers(trackers: readonly Member[]): void {
  if (trackers.length === 0) return;
  throw new LtsError(
    'TRACKERS_RUNNING',
    `${named(trackers)} registered and may work on another store; stop them first, or add --force`,
  );
}

/**
 * Makes this store the cluster's, so that trackers compare theirs with it. Returns the id of the previous one, if any.
 */
export async function adoptStore(registry: Registry, storeId: string, at: number): Promise<string | undefined> {
  // Trackers that still run on the former store must not defend it.
  const adoption = registry.document(adoptionDocument);
  await adoption.write(Buffer.from(newId()), (await adoption.read())?.version ?? 'create');
  const document = registry.document(storeDocument);
  const known = await document.read();
  await document.write(Buffer.from(storeName(storeId, at)), known?.version ?? 'create');
  return known === null ? undefined : partsOf(storeNamedBy(known.data)).id;
}

/**
 * Adopts a store above the epoch of the last adoption, which a second restore erases from the store itself. The data
 * folder remembers it. With PostgreSQL there may be none, and then only workers do.
 */
export async function adoptAbove(
  dataDir: string,
  adopt: (seenEpoch: number) => Promise<AdoptedStore>,
): Promise<AdoptedStore> {
  const file = join(dataDir, 'adopted-epoch');
  const text = (await readFile(file, 'utf8').catch(() => '')).trim();
  const adopted = await adopt(/^\d{1,7}$/.test(text) ? Number(text) : 0);
  await writeFile(file, `${adopted.epoch}\n`).catch(() => undefined);
  return adopted;
}

/**
 * Asks ZooKeeper before a migration. Rejects with TRACKERS_RUNNING if a tracker is registered that is older than
 * `oldestTracker`, and with REGISTRY_UNAVAILABLE without an answer.
 */
export async function guardMigration(registry: Registry, clock: Clock): Promise<void> {
  // A start that has timed out stays rejected, although the registry connects later.
  const answer = registry
    .start()
    .catch(() => undefined)
    .then(() => registeredTrackers(registry, clock));
  const trackers = await withDeadline(answer, answerTimeoutMs, 'asking ZooKeeper', clock).catch((cause: unknown) => {
    throw new LtsError(
      'REGISTRY_UNAVAILABLE',
      `the store is not migrated until ZooKeeper answers, because JobTrackers older than ${oldestTracker.version} may be running: ${messageOf(cause)}`,
      { cause },
    );
  });
  refuseOldTrackers(trackers);
}

/** Refuses while a tracker of an older release is registered: it needs what a contracting migration takes away. */
export function refuseOlderTrackers(trackers: readonly Member[], version: string): void {
  refuseOldTrackers(trackers);
  const older = trackers.filter((tracker) => isOlder(tracker.version, version));
  if (older.length > 0)
    throw new LtsError(
      'TRACKERS_RUNNING',
      `${named(older)} registered with an older version than ${version}; bring them to this version first`,
    );
}

function named(trackers: readonly Member[]): string {
  const names = trackers.map(({ nodeId, version }) => `${nodeId} (${version})`).join(', ');
  return `${names} ${trackers.length === 1 ? 'is' : 'are'}`;
}
