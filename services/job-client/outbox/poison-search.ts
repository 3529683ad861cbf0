/** Maximum delay before an entry that failed alone is tried alone again. */
const nextTurnMs = 10_000;

interface Share {
  /** Maximum entries in the next call. */
  most: number;
  /** Time of the next try, by id of an entry that failed alone. */
  readonly postponed: Map<string, number>;
}

/**
 * Isolates a poison entry, which breaks every call that contains it without an answer that identifies it. After a
 * failed call the next one takes half as many entries of the group, and an entry that failed alone lets the others go
 * first. This costs nothing while no tracker is reachable, because each pass makes one call of any size.
 */
export class PoisonSearch {
  readonly #shares = new Map<string, Share>();

  /**
   * Returns how many more entries of the group fit into the call, including this one. `taken` is the number it already
   * has.
   */
  room(group: string, id: string, taken: number, now: number): number {
    const share = this.#shares.get(group);
    if (share === undefined) return Infinity;
    const turn = share.postponed.get(id);
    if (turn === undefined) return Math.max(0, share.most - taken);
    return taken === 0 && turn <= now ? 1 : 0;
  }

  /** Records that a call with these entries of the group got no answer. */
  failed(group: string, ids: readonly string[], now: number): void {
    const share = this.#shares.get(group) ?? { most: 0, postponed: new Map<string, number>() };
    this.#shares.set(group, share);
    const [first = ''] = ids;
    if (ids.length === 1) share.postponed.set(first, now + nextTurnMs);
    // The result of an entry that is tried alone says nothing about the others.
    share.most = ids.length === 1 ? Math.max(1, share.most) : ids.length >> 1;
  }

  /** Records that a call with these entries of the group was answered. */
  answered(group: string, ids: readonly string[]): void {
    const share = this.#shares.get(group);
    if (share === undefined) return;
    share.most *= 2;
    for (const id of ids) share.postponed.delete(id);
  }

  /** Makes the postponed entries of the group due, because no others are left. */
  resume(group: string): void {
    const postponed = this.#shares.get(group)?.postponed;
    for (const id of postponed?.keys() ?? []) postponed?.set(id, 0);
  }

  /** Forgets all groups, because the outbox is empty. */
  clear(): void {
    this.#shares.clear();
  }
}
