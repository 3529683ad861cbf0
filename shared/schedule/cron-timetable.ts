import { dayMs } from './civil-date.ts';
import type { CronFields } from './cron-fields.ts';
import { nextLocal } from './next-local.ts';
import type { Timetable } from './timetable.ts';
import type { OffsetPeriod, Zone } from './zone.ts';

/** The policy for local times that a forward jump of the clocks skips. DEFAULT: see CronTimetable. */
export type GapPolicy = 'DEFAULT' | 'SKIP' | 'RUN_BEFORE' | 'RUN_AFTER';
/** The policy for local times that a backward jump of the clocks repeats. DEFAULT: see CronTimetable. */
export type OverlapPolicy = 'DEFAULT' | 'FIRST' | 'SECOND' | 'BOTH';

/** A margin longer than any jump of a zone together with its offset. */
const searchMarginMs = 2 * dayMs;

/**
 * The instants whose local time matches the fields, with rules for local times that a zone skips or repeats.
 *
 * Between two jumps of a zone's clocks, local time runs like real time. So the search takes one offset period at a
 * time: the next matching local time, minus the offset, counts if it lies in the period. At a jump:
 *
 * - Forward (gap): if a time in the gap matches, SKIP adds nothing, RUN_BEFORE adds one fire a second before the jump,
 *   and RUN_AFTER one at the jump. An existing fire at that instant counts as this one.
 * - Backward (overlap): FIRST leaves out the repeated times after the jump, SECOND the ones before it, BOTH neither.
 * - DEFAULT depends on the fields. If hour or minute is `*` or has a step, the schedule follows real time: SKIP and
 *   BOTH, so it fires at every real matching instant. Otherwise its times come once per local day: RUN_AFTER and FIRST.
 *   On a day that a zone skips as a whole (Apia, 2011-12-30) it does not fire.
 */
export class CronTimetable implements Timetable {
  readonly fields: CronFields;
  readonly #zone: Zone;
  readonly #gap: Exclude<GapPolicy, 'DEFAULT'>;
  readonly #overlap: Exclude<OverlapPolicy, 'DEFAULT'>;
  readonly #leavesOutDays: boolean;
  #nextAllowed: ((local: number) => number | undefined) | undefined;

  constructor(fields: CronFields, zone: Zone, gap: GapPolicy, overlap: OverlapPolicy) {
    this.fields = fields;
    this.#zone = zone;
    this.#gap = gap !== 'DEFAULT' ? gap : fields.interval ? 'SKIP' : 'RUN_AFTER';
    this.#overlap = overlap !== 'DEFAULT' ? overlap : fields.interval ? 'BOTH' : 'FIRST';
    this.#leavesOutDays = gap === 'DEFAULT';
  }

  /** Returns a copy with only the allowed local times. `nextAllowed` finds the first one from a local time on. */
  filtered(nextAllowed: (local: number) => number | undefined): Timetable {
    const copy = new CronTimetable(this.fields, this.#zone, this.#leavesOutDays ? 'DEFAULT' : this.#gap, this.#overlap);
    copy.#nextAllowed = nextAllowed;
    return copy;
  }

  #nextLocal(from: number): number | undefined {
    let local = nextLocal(this.fields, from);
    while (local !== undefined && this.#nextAllowed !== undefined) {
      const allowed = this.#nextAllowed(local);
      if (allowed === local || allowed === undefined) return allowed;
      local = nextLocal(this.fields, allowed);
    }
    return local;
  }

  next(from: number): number | undefined {
    let instant = Math.max(from, 0);
    // The match beyond the previous period. With W, a search from another time of day would find another one.
    let ahead: number | undefined;
    for (;;) {
      const period = this.#zone.at(instant);
      if (
        instant <= period.start &&
        this.#gap === 'RUN_AFTER' &&
        this.#gapSkipsFire(period.start, period.before, period.offset)
      )
        return period.start;
      const { low, high } = this.#localBounds(period, instant);
      const local = ahead !== undefined && ahead >= low ? ahead : this.#nextLocal(low);
      if (local !== undefined && local < high) return local - period.offset;
      const beforeGap = this.#fireBeforeGap(period, instant);
      if (beforeGap !== undefined) return beforeGap;
      const repeats = period.end + period.after < low;
      ahead = repeats ? undefined : local;
      if (repeats) instant = period.end;
      else if (local === undefined) return undefined;
      else instant = Math.max(period.end, local - searchMarginMs);
    }
  }

  /** Returns the bounds of the eligible local times of an offset period, from an instant in it on. */
  #localBounds({ start, end, offset, before, after }: OffsetPeriod, instant: number): { low: number; high: number } {
    const skipsRepeated = this.#overlap === 'FIRST' && before > offset;
    const leavesToSecond = this.#overlap === 'SECOND' && after < offset;
    return {
      low: skipsRepeated ? Math.max(instant + offset, start + before) : instant + offset,
      high: end + (leavesToSecond ? after : offset),
    };
  }

  #fireBeforeGap({ end, offset, after }: OffsetPeriod, instant: number): number | undefined {
    const fire = end - 1_000;
    return this.#gap === 'RUN_BEFORE' && fire >= instant && this.#gapSkipsFire(end, offset, after) ? fire : undefined;
  }

  /** Whether the jump at `instant` skips a matching local time. */
  #gapSkipsFire(instant: number, before: number, after: number): boolean {
    const [start, end] = [instant + before, instant + after];
    if (end <= start) return false;
    for (let low = start; low < end;) {
      const local = this.#nextLocal(low);
      if (local === undefined || local >= end) return false;
      const day = Math.floor(local / dayMs) * dayMs;
      if (!this.#leavesOutDays || day < start || day + dayMs > end) return true;
      low = day + dayMs;
    }
    return false;
  }
}
