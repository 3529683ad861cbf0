/**
 * A store names the registry of its trackers. Trackers of two registries do not see each other, and would take the
 * partitions from each other in turn.
 */
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { quoted } from '../../../shared/errors/quoted.ts';
import type { RegistryKind } from '../../../shared/registry/registry.ts';

const options = new Map<string, string>([
  ['none', 'without --zookeeper and --registry'],
  ['zookeeper', 'with --zookeeper'],
  ['postgres', 'with --registry postgres (in an application, replicas: true)'],
] satisfies [RegistryKind, string][]);

const changeTo = (own: RegistryKind): string =>
  `stop all trackers and run "lts store set-registry --registry ${own}" with the settings of this one`;

/**
 * Decides whether a tracker may start on a store, and returns whether it is to name its registry there. Throws
 * CONFIG_INVALID.
 *
 * @param named undefined for a new store, and for one of a release before 0.22.0
 * @param holders returns the trackers that hold partitions
 */
export async function admitRegistry(
  store: string,
  named: string | undefined,
  own: RegistryKind,
  holders: () => Promise<readonly string[]>,
): Promise<boolean> {
  if (named === own) return false;
  if (named !== undefined)
    throw new LtsError(
      'CONFIG_INVALID',
      `store ${store} names the registry ${quoted(named)}, but this tracker has "${own}"; start it ${options.get(named) ?? 'with that registry'}, or ${changeTo(own)}`,
    );
  // Holders may be running trackers of an earlier release, with ZooKeeper or alone.
  const earlier = own === 'zookeeper' ? [] : await holders();
  if (earlier.length === 0 || own === 'none') return earlier.length === 0;
  throw new LtsError(
    'CONFIG_INVALID',
    `store ${store} is held by ${earlier.join(', ')} without the registry "${own}"; start this tracker like the others, or ${changeTo(own)}`,
  );
}

/** Refuses to change the registry while trackers hold partitions. Throws TRACKERS_RUNNING. */
export function refuseHolders(store: string, holders: readonly string[]): void {
  if (holders.length === 0) return;
  throw new LtsError(
    'TRACKERS_RUNNING',
    `store ${store} is held by ${holders.join(', ')}; stop all trackers first, or add --force if they were killed or this is a restored copy`,
  );
}
