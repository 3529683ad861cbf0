/**
 * The choice of the next row in a group whose workers offer resources. The first row of each demand is tried, in the order
 * of the rows. One that cannot start claims a node (node-resources.ts), which the rows behind it heed. The walk continues
 * behind the ready set, because that may be full of rows that wait for something else.
 */
import type { ReadySet } from '../queue/ready-set.ts';
import type { ReadyKey, ReadyRow } from '../../store/queue-rows.ts';
import { compareReady } from '../../store/ready-key.ts';
import type { GroupWorkers } from './group-workers.ts';
import { demandOf, readDemand } from '../../store/demand.ts';

/** Takes the first row that can start, after the rows before it have made their claims. */
export function shiftClaiming(workers: GroupWorkers, ready: ReadySet): ReadyRow | undefined {
  const first = workers.claimUntilStart(ready.firstRows(), ready.aside.firstRows());
  if (first !== undefined) return ready.shiftWhere((demand) => demand === demandOf(first));
  const { further } = ready;
  further.unpinAll();
  while (further.size > 0) {
    const row = further.first(wantedDemands(workers, ready));
    if (row === undefined) break;
    if (row.policy.placement?.resources === undefined || workers.canStart(row)) {
      further.remove(row.seq);
      return row;
    }
    workers.claim(row);
    further.pin(row);
  }
  return undefined;
}

/** Returns the demands whose first row behind the ready set matters: it can start, or claim what another would take. */
export function wantedDemands(workers: GroupWorkers, ready: ReadySet): string[] {
  const { further } = ready;
  const free = workers.freeDemands(further.known);
  if (!workers.usage.resources.isOffered || !further.mayPin || !free.some(needsResources)) return free;
  const settled = new Set([...free, ...ready.demands, ...further.pinned.map(demandOf)]);
  return [
    ...free,
    ...[...further.known].filter((demand) => !settled.has(demand) && workers.canClaim(readDemand(demand))),
  ];
}

/** Returns the rows whose claims a ready run heeds. */
export function* rowsAhead(ready: ReadySet, run: ReadyKey): Iterable<ReadyRow> {
  for (const rows of [ready.firstRows(), ready.further.pinned])
    for (const row of rows) if (compareReady(row, run) < 0) yield row;
}

function needsResources(demand: string): boolean {
  return readDemand(demand).policy.placement?.resources !== undefined;
}
