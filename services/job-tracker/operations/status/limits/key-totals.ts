/* Adds up the counters that a key has at its depths, since users know only the key. */
import { counterOf, countsAll, depthOfCounter, type KeyRow, mainKeyOf, maxKeyDepth } from '../../../store/key-store.ts';
import type { WithStatus } from '../../../store/status-store.ts';

type Store = WithStatus<'listKeys' | 'findKeys'>;

/** A main key with the runs of all its depths. */
export type KeyTotal = Pick<KeyRow, 'key' | 'ownLimits' | 'restsUntil' | 'running' | 'ready' | 'held'>;

/** Like `findKeys`, with one total for each main key. A key of steps counts only if `keys` has it, after its main key. */
export async function findKeyTotals(store: Store, nodeGroup: string, keys: readonly string[]): Promise<KeyTotal[]> {
  const mainKeys = keys.filter((key) => key === mainKeyOf(key));
  const depths = mainKeys.length === 0 ? [] : await depthsInUse(store, nodeGroup);
  const counters = depths.flatMap((depth) => mainKeys.map((key) => counterOf(key, depth)));
  const totals = new Map<string, KeyTotal>();
  for (const row of await store.status.findKeys(nodeGroup, [...keys, ...counters], countsAll)) {
    const key = mainKeyOf(row.key);
    const total = totals.getOrInsert(key, { ...row, key, running: 0, ready: 0, held: 0 });
    for (const count of ['running', 'ready', 'held'] as const) total[count] += row[count];
  }
  return [...totals.values()];
}

/** Returns the depths from 1 on at which a group has live runs. Counters sort by their depth, so each takes one read. */
async function depthsInUse(store: Store, nodeGroup: string): Promise<number[]> {
  const depths: number[] = [];
  for (let from = 1; from <= maxKeyDepth;) {
    const [first = ''] = await store.status.listKeys(nodeGroup, 'runs', counterOf('', from), 1);
    const depth = depthOfCounter(first);
    if (depth === 0) break;
    depths.push(depth);
    from = depth + 1;
  }
  return depths;
}
