import { LtsError } from '../errors/lts-error.ts';
import { quoted } from '../errors/quoted.ts';
import type { Calendar } from '../grpc/generated/lts/v1/Calendar.ts';
import { type DayRange, intersection, wholeDay } from './day-ranges.ts';
import { RuleSet } from './rule-set.ts';
import { inNamespace } from '../namespace/names.ts';

export const maxCalendarDepth = 5;
/** Maximum days that a calendar remembers: more than the five years of a search. */
const maxCachedDays = 2_500;

/** One version of a calendar with its bases. Days are local, and counted from 1970-01-01. */
export class OpenTimes {
  readonly bases: readonly OpenTimes[];
  readonly depth: number;
  readonly #calendar: Calendar;
  #parsed: RuleSet | undefined;
  readonly #byDay = new Map<number, readonly DayRange[]>();
  /** Ranges by the rules and the ranges of the bases from which they follow. Most days share a few. */
  readonly #byCauses = new Map<string, readonly DayRange[]>();

  constructor(calendar: Calendar, bases: readonly OpenTimes[]) {
    this.#calendar = calendar;
    this.bases = bases;
    this.depth = 1 + Math.max(0, ...bases.map(({ depth }) => depth));
  }

  get #rules(): RuleSet {
    return (this.#parsed ??= new RuleSet(this.#calendar.rules ?? []));
  }

  /** This calendar and all that it is built on, each once. */
  get calendars(): Calendar[] {
    return Array.from(this.#withBases(new Set()), (each) => each.#calendar);
  }

  /** Returns the open parts of a day. */
  rangesOf(day: number): readonly DayRange[] {
    const known = this.#byDay.get(day);
    if (known !== undefined) return known;
    if (this.#byDay.size >= maxCachedDays) for (const cache of [this.#byDay, this.#byCauses]) cache.clear();
    const ofBases = this.bases.map((base) => base.rangesOf(day));
    const rules = this.#rules.deciding(day);
    const causes = `${rules.join()} ${ofBases.map(idOf).join()}`;
    const ranges = this.#byCauses.getOrInsertComputed(causes, () =>
      this.#rules.apply(rules, ofBases.reduce(intersection, wholeDay)),
    );
    this.#byDay.set(day, ranges);
    return ranges;
  }

  /** Whether any part of a day is open. */
  isOpen(day: number): boolean {
    return this.rangesOf(day).length > 0;
  }

  /** Returns the notes of the rules that fit a day, those of the bases first. */
  notesOf(day: number): string[] {
    const notes = [...this.#withBases(new Set())].flatMap((each) => each.#rules.notesOf(day));
    return [...new Set(notes)].filter((note) => note !== '');
  }

  #withBases(found: Set<OpenTimes>): Set<OpenTimes> {
    for (const base of this.bases) if (!found.has(base)) base.#withBases(found);
    return found.add(this);
  }
}

const rangeIds = new WeakMap<readonly DayRange[], number>();
let lastRangeId = 0;

function idOf(ranges: readonly DayRange[]): number {
  return rangeIds.getOrInsertComputed(ranges, () => ++lastRangeId);
}

/** Resolved calendars by namespace, because the name of a base may mean another calendar in each. */
const resolved = new WeakMap<Calendar, Map<string, OpenTimes>>();

export type FindCalendar = (name: string) => Calendar | undefined;

/**
 * Returns the stored name of the calendar that a name means in a namespace: the namespace's own one, or else the shared
 * one. Undefined if there is none, or if it is local to another namespace.
 */
export function storedCalendarName(name: string, find: FindCalendar, namespace: string): string | undefined {
  const own = inNamespace(namespace, name);
  if (namespace !== '' && find(own)?.local) return own;
  const shared = find(name);
  return shared === undefined || shared.local ? undefined : name;
}

/**
 * Returns a calendar with its bases. The result is the same object while `find` returns the same objects. Throws
 * NOT_FOUND, and INVALID_ARGUMENT for a circle or too many levels.
 */
export function resolveCalendar(root: string, find: FindCalendar, namespace = ''): OpenTimes {
  const found = new Map<string, OpenTimes>();
  const resolve = (name: string, path: readonly string[]): OpenTimes => {
    if (path.includes(name)) throw invalidBases([...path, name], 'form a circle');
    const stored = storedCalendarName(name, find, namespace);
    const calendar = stored === undefined ? undefined : find(stored);
    if (calendar === undefined)
      throw new LtsError('NOT_FOUND', `there is no calendar ${quoted(name)}; see "lts calendar list"`);
    if (path.length + (found.get(name)?.depth ?? 1) > maxCalendarDepth)
      throw invalidBases([...path, name], `make more than ${maxCalendarDepth} levels`);
    const bases = (calendar.bases ?? []).map((base) => found.get(base) ?? resolve(base, [...path, name]));
    const byNamespace = resolved.get(calendar) ?? new Map<string, OpenTimes>();
    const key = bases.length === 0 ? '' : namespace;
    const known = byNamespace.get(key);
    const times = known?.bases.every((base, i) => base === bases[i]) ? known : new OpenTimes(calendar, bases);
    if (path.length + times.depth > maxCalendarDepth)
      throw invalidBases([...path, name], `and their bases make more than ${maxCalendarDepth} levels`);
    resolved.set(calendar, byNamespace.set(key, times));
    found.set(name, times);
    return times;
  };
  return resolve(root, []);
}

function invalidBases(names: readonly string[], fault: string): LtsError {
  return new LtsError('INVALID_ARGUMENT', `the calendars ${names.join(', ')} ${fault}; change their bases`);
}
