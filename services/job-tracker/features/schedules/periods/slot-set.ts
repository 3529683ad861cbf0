/** Successive slots, with both ends. */
export type SlotRange = [first: number, last: number];

/** A set of slots as sorted ranges, of which no two touch. */
export class SlotSet {
  ranges: SlotRange[];

  constructor(ranges: SlotRange[] = []) {
    this.ranges = ranges;
  }

  has(slot: number): boolean {
    return this.ranges.some(([first, last]) => first <= slot && slot <= last);
  }

  /** Returns the first slot from this one on that is not in the set. */
  firstOutside(slot: number): number {
    return (this.ranges.find(([first, last]) => first <= slot && slot <= last)?.[1] ?? slot - 1) + 1;
  }

  add(first: number, last: number = first): void {
    const touched = this.ranges.filter(([from, to]) => to >= first - 1 && from <= last + 1).flat();
    this.ranges = [
      ...this.ranges.filter(([, to]) => to < first - 1),
      [Math.min(first, ...touched), Math.max(last, ...touched)],
      ...this.ranges.filter(([from]) => from > last + 1),
    ];
  }

  delete(first: number, last: number = first): void {
    this.ranges = this.ranges
      .flatMap(([from, to]): SlotRange[] => [
        [from, Math.min(to, first - 1)],
        [Math.max(from, last + 1), to],
      ])
      .filter(([from, to]) => from <= to);
  }

  /** Fills the narrowest gaps in the older half, until at most `max` ranges are left. */
  limit(max: number): void {
    while (this.ranges.length > max) {
      const older = this.ranges.slice(0, max / 2);
      const gaps = older.map(([, last], i): SlotRange => [last, (this.ranges[i + 1] as SlotRange)[0]]);
      this.add(...gaps.reduce((best, gap) => (gap[1] - gap[0] < best[1] - best[0] ? gap : best)));
    }
  }
}
