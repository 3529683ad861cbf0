import type { CalendarRule } from '../grpc/generated/lts/v1/CalendarRule.ts';
import { dayMs, toCivilDate } from '../schedule/civil-date.ts';
import { type ParsedRule, parseRule } from './calendar-rule.ts';
import { type DayRange, intersection, union, wholeDay } from './day-ranges.ts';

/** States of a slot of a day. */
const [undecided, opened, closed] = [0, 1, 2];

/** The rules of one calendar, prepared for searches over years. Rules are named by their index. */
export class RuleSet {
  readonly #rules: readonly ParsedRule[];
  /** All times of the day at which a rule begins or ends. They cut a day into slots. */
  readonly #edges: readonly number[];
  /** The ranges of each rule, as pairs of indexes of edges. */
  readonly #slots: readonly (readonly number[])[];
  /** The last month that was asked for, with the days of each rule. */
  #month = { first: Number.NaN, days: new Int32Array() };

  constructor(rules: readonly CalendarRule[]) {
    this.#rules = rules.map((rule, i) => parseRule(rule, `rules[${i}]`));
    const times = this.#rules.map(({ ranges }) => ranges.flat());
    this.#edges = [...new Set([0, dayMs, ...times.flat()])].toSorted((a, b) => a - b);
    const indexes = new Map(this.#edges.map((edge, i) => [edge, i]));
    this.#slots = times.map((each) => each.map((time) => indexes.get(time) as number));
  }

  /** Returns the rules that decide a day, in order: the last one for the whole day, and those after it. */
  deciding(day: number): number[] {
    const { days, bit } = this.#monthOf(day);
    const found: number[] = [];
    for (let i = days.length - 1; i >= 0; i--) {
      if (((days[i] as number) & bit) === 0) continue;
      found.push(i);
      if (this.#rules[i]?.ranges === wholeDay) break;
    }
    return found.toReversed();
  }

  /** Returns the notes of all rules that fit a day. */
  notesOf(day: number): string[] {
    const { days, bit } = this.#monthOf(day);
    return this.#rules.filter((_, i) => ((days[i] as number) & bit) !== 0).map(({ note }) => note);
  }

  /** Returns the open parts of a day after these rules. */
  apply(rules: readonly number[], before: readonly DayRange[]): readonly DayRange[] {
    if (rules.length === 0) return before;
    const states = new Uint8Array(this.#edges.length - 1);
    for (const rule of rules) {
      const [slots = [], state] = [this.#slots[rule], this.#rules[rule]?.open ? opened : closed];
      for (let i = 0; i < slots.length; i += 2) states.fill(state, slots[i], slots[i + 1]);
    }
    const kept = intersection(before, this.#rangesIn(states, undecided));
    return states.includes(opened) ? union(kept, this.#rangesIn(states, opened)) : kept;
  }

  #rangesIn(states: Uint8Array, state: number): DayRange[] {
    const ranges: DayRange[] = [];
    for (let end = 0, from = states.indexOf(state); from !== -1; from = states.indexOf(state, end)) {
      for (end = from; states[end] === state;) end++;
      ranges.push([this.#edges[from] as number, this.#edges[end] as number]);
    }
    return ranges;
  }

  #monthOf(number: number): { days: Int32Array; bit: number } {
    const { year, month, day } = toCivilDate(number);
    const asked = { year, month, first: number - day + 1 };
    if (this.#month.first !== asked.first)
      this.#month = { first: asked.first, days: new Int32Array(this.#rules.map((rule) => rule.daysOf(asked))) };
    return { days: this.#month.days, bit: 1 << (day - 1) };
  }
}
