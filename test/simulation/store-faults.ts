import { deserialize, serialize } from 'node:v8';
import type { SimTracker } from './sim-tracker.ts';
import type { World } from './world.ts';

/** Stops the replication of the store now. The returned function promotes the replica, once. */
export function lagReplica(world: World): (how: 'direct' | 'pooled') => void {
  const { tables, catalog } = world.db;
  const [copy, restores] = [serialize(tables), [catalog.snapshot(), world.scheduleHistory.snapshot()]];
  return (how) => {
    world.trace(`FAULT store rewinds, ${how}`);
    Object.assign(tables, deserialize(copy), { hasMoved: true });
    for (const restore of restores) restore();
    // Behind a pooler, an idle connection notices nothing.
    for (const { lane } of world.runningTrackers)
      if (how === 'direct' || lane.pending > 0) lane.breakDown('the server has failed over');
  };
}

/** Takes the store away from a tracker. The returned function gives it back. */
export function cutOffStore({ lane }: SimTracker): () => void {
  lane.isCutOff = true;
  lane.breakDown('the store cannot be reached');
  return () => (lane.isCutOff = false);
}

/** Causes the faults of the store that a seed asks for, one after the other. */
export function startStoreFaults(world: World): void {
  const { scheduler, settings } = world;
  const random = world.random.fork();
  const begin = (): (() => void) => {
    if (settings.storeFault === 'rewind')
      return lagReplica(world).bind(undefined, random.pick(['direct', 'pooled'] as const));
    const { running } = random.pick(world.trackers);
    return running === undefined ? () => undefined : cutOffStore(running);
  };
  for (let at = random.between(5_000, 20_000); ; at += random.between(20_000, 40_000)) {
    const [from, until] = [at, (at += random.between(100, 30_000))];
    if (until >= settings.faultsUntilMs - 5_000) return;
    scheduler.at(from, `FAULT ${settings.storeFault}`, () => void scheduler.at(until, 'store fault ends', begin()));
  }
}
