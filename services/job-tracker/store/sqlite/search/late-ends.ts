/** Number of later ends after which a block is indexed again. */
const reindexThreshold = 512;
/**
 * Maximum number of blocks with counted ends. Beyond it, counting starts over for the block that has waited longest.
 */
const maxCountedBlocks = 4_096;

/**
 * Counts the runs that have ended since their block was indexed. Searches also find ends that were not counted, but
 * less quickly.
 */
export class LateEnds {
  readonly #counts = new Map<number, number>();
  readonly #full = new Set<number>();

  add(block: number): void {
    const count = (this.#counts.get(block) ?? 0) + 1;
    if (count < reindexThreshold) this.#counts.set(block, count);
    else {
      this.#counts.delete(block);
      this.#full.add(block);
    }
    if (this.#counts.size > maxCountedBlocks) this.#counts.delete(this.#counts.keys().next().value ?? block);
  }

  /** Removes and returns some of the blocks to be indexed again. */
  take(max: number): number[] {
    const blocks = [...this.#full].slice(0, max);
    for (const block of blocks) this.#full.delete(block);
    return blocks;
  }
}
