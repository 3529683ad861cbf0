import type { GroupQueue } from '../queue/owned-groups.ts';
import { type KeyRow, keyTextOf, mainKeyOf } from '../../store/key-store.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { Repairs } from './repairs.ts';

/** Number of keys that one step checks. */
const keysPerStep = 200;

export interface KeyCheckDeps {
  store: WithStatus<'listKeys' | 'findKeys'>;
  rewriteKey: (nodeGroup: string, key: string) => Promise<unknown>;
}

/** Whether a key holds runs although nothing will give it another turn. No commit leaves a key like that. */
export function isStuck({ held, ready, running, wakeAt, ownLimits }: KeyRow): boolean {
  return held > 0 && ready + running === 0 && wakeAt === undefined && ownLimits.isPaused !== true;
}

/** Finds stuck keys, a page of one group per step, and gives them a turn. */
export class KeyCheck {
  readonly #deps: KeyCheckDeps;
  readonly #repairs: Repairs;
  /** The last key that was checked, by group. */
  readonly #cursors = new WeakMap<GroupQueue, string>();

  constructor(deps: KeyCheckDeps, repairs: Repairs) {
    this.#deps = deps;
    this.#repairs = repairs;
  }

  async check(group: GroupQueue): Promise<void> {
    const { store, rewriteKey } = this.#deps;
    const names = await store.status.listKeys(group.name, 'runs', this.#cursors.get(group) ?? '', keysPerStep);
    this.#cursors.set(group, names[keysPerStep - 1] ?? '');
    for (const { key } of (await store.status.findKeys(group.name, names, 1)).filter(isStuck)) {
      await rewriteKey(group.name, mainKeyOf(key));
      this.#repairs.count('STUCK_KEY', { group: group.name, key: keyTextOf(key) });
    }
  }
}
