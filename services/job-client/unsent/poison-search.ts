/** Maximum delay before an entry that failed alone is tried alone again. */
const postponeMs = 10_000;

interface GroupQuota {
  /** Maximum entries in the next call. */
  maxEntries: number;
  /** Time of the next try, by id of an entry that failed alone. */
  readonly postponed: Map<string, number>;
}

/**
 * Isolates a poison entry, which breaks every call that contains it without an answer that identifies it. After a
 * failed call the next one takes half as many entries of the group, and an entry that failed alone lets the others go
 * first, except those of its own keys. Calls that reached no owner are not recorded here.
 */
export class PoisonSearch {
  readonly #quotas = new Map<string, GroupQuota>();

  /**
   * Returns how many more entries of the group fit into the call, including this one. `taken` is the number it already
   * has.
   */
  room(group: string, id: string, taken: number, now: number): number {
    const quota = this.#quotas.get(group);
    if (quota === undefined) return Infinity;
    const turn = quota.postponed.get(id);
    if (turn === undefined) return Math.max(0, quota.maxEntries - taken);
    return taken === 0 && turn <= now ? 1 : 0;
  }

  /** Records that a call with these entries of the group got no answer. */
  failed(group: string, ids: readonly string[], now: number): void {
    const quota = this.#quotas.get(group) ?? { maxEntries: 0, postponed: new Map<string, number>() };
    this.#quotas.set(group, quota);
    const [first = ''] = ids;
    if (ids.length === 1) quota.postponed.set(first, now + postponeMs);
    // The result of an entry that is tried alone says nothing about the others.
    quota.maxEntries = ids.length === 1 ? Math.max(1, quota.maxEntries) : ids.length >> 1;
  }

  /** Records that a call with these entries of the group was answered. */
  answered(group: string, ids: readonly string[]): void {
    const quota = this.#quotas.get(group);
    if (quota === undefined) return;
    quota.maxEntries *= 2;
    for (const id of ids) quota.postponed.delete(id);
  }

  /** Makes the postponed entries of the group due, because no others are left. */
  resume(group: string): void {
    const postponed = this.#quotas.get(group)?.postponed;
    for (const id of postponed?.keys() ?? []) postponed?.set(id, 0);
  }

  /** Forgets all groups, because the FailStore is empty. */
  clear(): void {
    this.#quotas.clear();
  }
}
