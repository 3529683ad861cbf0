import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import { quoted } from '../../../shared/errors/quoted.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Registry } from '../../../shared/registry/registry.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { withDeadline } from '../../../shared/time/deadline.ts';

/** The document that names the cluster's store. */
export const storeDocument = 'store';
/** The document that `lts store adopt` gives a new value. */
export const adoptionDocument = 'store-adoption';

const nameForm = /^[A-Za-z0-9-]{1,64}$/;

const adoptionMark = '-adopted-';

/** Returns the name under which the registry knows a store. Copies share the id, so it includes the last adoption. */
export function storeName(storeId: string, adoptedAt: number): string {
  return adoptedAt === 0 ? storeId : storeId + adoptionMark + adoptedAt;
}

export function partsOf(name: string): { id: string; adoption: string } {
  const [id = '', at] = name.split(adoptionMark);
  return { id, adoption: at === undefined ? 'not adopted' : `adopted at ${new Date(Number(at)).toJSON()}` };
}

/** Transient errors: the registry is unreachable, or another tracker wrote at the same moment. */
const transientErrors = new Set(['REGISTRY_UNAVAILABLE', 'VERSION_CONFLICT', 'DEADLINE_PASSED']);

/** Number of failed tries that are not logged, since the registry may still be connecting. */
const quietTries = 5;

/**
 * Makes sure that all trackers of a cluster have the same store: the first one writes its name into the registry, the
 * others compare. Resolves with the name when they agree, however long the registry is away, or with '' when the tracker
 * has stopped. Rejects with STORE_FOREIGN.
 *
 * @param ownName resolves with '' while the store is away
 */
export async function agreeOnStore(
  registry: Registry,
  ownName: () => Promise<string>,
  clock: Clock,
  log: Logger,
  isStopped: () => boolean = () => false,
): Promise<string> {
  const document = registry.document(storeDocument);
  for (let tries = 0; !isStopped(); tries++) {
    try {
      const own = await ownName();
      const known = own === '' ? undefined : await document.read();
      if (known === null) await document.write(Buffer.from(own), 'create');
      else if (known !== undefined) return compare(storeNamedBy(known.data), own);
    } catch (error) {
      const { reason } = toLtsError(error);
      if (!transientErrors.has(reason)) throw error;
      if (tries === quietTries) log.warn('registry.failed', { operation: 'store', error });
    }
    await clock.sleep(backoffMs(Math.min(tries, 4), 50, 1_000));
  }
  return '';
}

const registryTimeoutMs = 3_000;

/**
 * Refuses to create a store for a cluster that already has one, because the database may be meant for another cluster.
 * A slow registry is not waited for; `agreeOnStore` makes the final check.
 */
export async function refuseSecondStore(
  registry: Registry,
  isMissing: () => Promise<boolean>,
  clock: Clock,
): Promise<void> {
  if (!(await isMissing())) return;
  const read = registry.start().then(() => registry.document(storeDocument).read());
  const known = await withDeadline(read, registryTimeoutMs, 'asking for the store', clock).catch(() => null);
  // Another tracker may have created this very store meanwhile.
  if (known === null || !(await isMissing())) return;
  throw new LtsError(
    'STORE_FOREIGN',
    `the cluster works on store ${partsOf(storeNamedBy(known.data)).id}, and this tracker has none yet; point --data-dir or --postgres-url to the cluster's store, or, when that store is gone for good, make a new one the cluster's with lts store migrate and lts store adopt`,
  );
}

/** Returns the name in the document. The data is untrusted, so an invalid name is made safe for messages. */
export function storeNamedBy(data: Uint8Array): string {
  const text = Buffer.from(data).toString('utf8');
  return nameForm.test(text) ? text : quoted(text);
}

function compare(knownName: string, ownName: string): string {
  if (knownName === ownName) return ownName;
  const [known, own] = [partsOf(knownName), partsOf(ownName)];
  const difference =
    known.id === own.id
      ? `the cluster works on store ${known.id} (${known.adoption}), this tracker on another copy of it (${own.adoption})`
      : `the cluster works on store ${known.id}, this tracker has store ${own.id}`;
  throw new LtsError(
    'STORE_FOREIGN',
    `${difference}; point --data-dir or --postgres-url to the cluster's store, or, when that store is gone for good, make this one the cluster's with lts store adopt and the cluster's --zookeeper`,
  );
}
