import { deserialize, serialize } from 'node:v8';
import { WallClock } from './node-clock.ts';
import { type Mistakes, SimTracker } from './sim-tracker.ts';
import { MemoryDatabase } from './store/memory-database.ts';
import type { World } from './world.ts';
import { adoptionBody, adoptionEntry } from '../../services/job-tracker/store/catalog/adoption.ts';
import { adoptStore } from '../../services/job-tracker/cluster/adopt-store.ts';
import { LocalRegistry } from '../../shared/registry/registries/local.ts';

const wrongNodeId = 'tracker-4';

/** An address at which nothing listens. */
export const mistypedAddress = '10.0.9.9:7401';

/** Returns what a restored dump of the store would hold now, or the store that its last adoption has replaced. */
export function copyOfStore({ db }: World, { isFormer = false } = {}): MemoryDatabase {
  const copy = new MemoryDatabase(db.cluster, db.partitions, db.storeId);
  Object.assign(copy.tables, deserialize(serialize(db.tables)));
  copy.now = db.now;
  for (const { kind } of db.catalog.listStamps().filter((stamp) => !isFormer || stamp.kind !== adoptionEntry.kind))
    for (const row of db.catalog.listEntries(kind))
      for (let revision = 1; revision <= row.revision; revision++) copy.catalog.putEntry({ ...row, revision }, null);
  return copy;
}

function storeAdoption({ db }: World, at: number): void {
  db.catalog.putEntry({ ...adoptionEntry, revision: 1, changedAt: at, body: adoptionBody(at) }, null);
}

/** Records a first adoption in the store and in the registry. */
export async function adoptOwnStore(world: World): Promise<void> {
  const at = Date.UTC(2027, 0);
  storeAdoption(world, at);
  await adoptStore(new LocalRegistry(world.hub), world.db.storeId, at);
}

/** Starts a fourth tracker with these mistakes. */
export function startWrongTracker(world: World, mistakes: Mistakes): SimTracker {
  world.trace(`FAULT a tracker starts ${mistakes.db ? 'on a copy of the store' : 'with a mistyped address'}`);
  return new SimTracker(world, wrongNodeId, '10.0.0.4:7401', new WallClock(world.scheduler, 1, 0), mistakes);
}

/** Starts wrong trackers one after the other, and kills each after a while. */
export function startWrongTrackers(world: World): void {
  const { scheduler, settings } = world;
  const random = world.random.fork();
  const hasWitness = (): boolean => world.hub.members('job-tracker').some(({ nodeId }) => nodeId !== wrongNodeId);
  const isAdopted = settings.seed % 2 === 1;
  if (isAdopted) storeAdoption(world, Date.UTC(2027, 0));
  for (let at = random.between(5_000, 20_000); ; at += random.between(15_000, 30_000)) {
    const [from, until] = [at, (at += random.between(5_000, 30_000))];
    if (until >= settings.faultsUntilMs - 15_000) return;
    scheduler.at(from, 'a wrong tracker starts', () => {
      const isFormer = isAdopted && random.chance(0.5);
      const onCopy = !isFormer && hasWitness() && random.chance(0.5);
      const mistakes = isFormer || onCopy ? { db: copyOfStore(world, { isFormer }) } : { advertised: mistypedAddress };
      const tracker = startWrongTracker(world, mistakes);
      const kill = (): void => {
        if (tracker.process.alive) tracker.crash(false);
      };
      scheduler.at(until, 'the wrong tracker is killed', kill);
      // Without a witness the name of the store decides, and a copy since the last adoption has that name.
      if (onCopy) world.hub.onChange(() => hasWitness() || kill());
    });
  }
}
