/*
 * Recognizes a runner that makes a part of each result, although its wait has also reported the parts that an earlier
 * attempt made so. Correct runners, which select their results, add new parts too, so each sign is narrow:
 *
 * - The new part is named like `charge-charge-a`.
 * - Its name is a prefix and the name of a later part, and an earlier part has got the same prefix.
 * - It has the content of a later part, although no two of those are equal.
 * - Its type gets more parts than the phase before has, and had no more than that so far. A runner that pages through its
 *   work does that too, so it only gets a warning, unless it has added a later part again and has not waited since.
 *
 * Rounds between sleeps show the other signs in correct runs, so parts from before a sleep count only for the first.
 */
import type { PartFacts, StoredPart, StoredParts } from './stored-parts.js';

const maxSamples = 20;

/** The later parts of one type. */
interface LaterType {
  count: number;
  contents: Set<string>;
  /** Types of the phase before the first part of this type. */
  sources: ReadonlySet<string>;
}

export class OwnResults {
  readonly #stored: StoredParts;
  readonly #later: ReadonlySet<StoredPart | undefined>;
  readonly #seemsReplay: boolean;
  /** Names of some earlier parts. */
  readonly #samples: string[];
  readonly #types = new Map<string, LaterType>();
  /** Names of the stored and the new parts, by type. */
  readonly #names = new Map<string, Set<string>>();
  /** Types of the later parts that the runner has added again. */
  readonly #repeated = new Set<string>();
  #hasWaited = false;

  /** @param seemsReplay whether the runner had added all earlier parts again before the wait */
  constructor(stored: StoredParts, later: readonly StoredPart[], seemsReplay: boolean) {
    [this.#stored, this.#later, this.#seemsReplay] = [stored, new Set(later), seemsReplay];
    const earlier = [...stored.values()].filter((part) => !this.#later.has(part));
    this.#samples = earlier.slice(0, maxSamples).map(({ name }) => name);
    const sources = sourceTypesOf(stored);
    for (const part of stored.values()) this.#count(part);
    for (const { type, content } of later.filter((part) => !part.isBeforeSleep)) {
      const known = this.#types.get(type) ?? { count: 0, contents: new Set(), sources: sources.get(type) ?? new Set() };
      known.count++;
      if (content) known.contents.add(content);
      this.#types.set(type, known);
    }
  }

  /** Notes a part that the runner adds. A whole list may be noted before its parts are checked. */
  note(part: Omit<PartFacts, 'content'>): void {
    this.#count(part);
    if (this.#later.has(this.#stored.get(part.name))) this.#repeated.add(part.type);
  }

  /** Notes a further wait after the runner has read the results. */
  noteWait(): void {
    this.#hasWaited = true;
  }

  /** Returns the consequence of the sign that a new part shows, if it shows one. */
  judge({ name, type, content }: PartFacts): 'refuse' | 'warn' | undefined {
    if (this.#isDerivedTwice(name, type)) return 'refuse';
    const later = this.#types.get(type);
    if (later === undefined || !(this.#seemsReplay || this.#repeated.has(type))) return undefined;
    if (this.#hasSharedPrefix(name, type)) return 'refuse';
    if (later.contents.size === later.count && later.contents.has(content)) return 'refuse';
    if (!this.#hasOutgrown(type, later)) return undefined;
    return this.#repeated.has(type) && !this.#hasWaited ? 'refuse' : 'warn';
  }

  #hasOutgrown(type: string, later: LaterType): boolean {
    const sizeOf = (each: string): number => this.#names.get(each)?.size ?? 0;
    const sources = [...later.sources].reduce((sum, each) => sum + sizeOf(each), 0);
    if (sources < 2 || later.count > sources || sizeOf(type) <= sources) return false;
    return this.#seemsReplay || later.count === sources || sizeOf(type) === 2 * later.count;
  }

  #count({ name, type }: Omit<PartFacts, 'content'>): void {
    this.#names.set(type, (this.#names.get(type) ?? new Set<string>()).add(name));
  }

  #hasSharedPrefix(name: string, type: string): boolean {
    for (let at = 1; at < name.length; at++) {
      const [prefix, source] = [name.slice(0, at), this.#stored.get(name.slice(at))];
      if (source?.type !== type || source.isBeforeSleep || !this.#later.has(source) || !/\D/.test(prefix)) continue;
      if (this.#samples.some((sample) => this.#names.get(type)?.has(prefix + sample))) return true;
    }
    return false;
  }

  #isDerivedTwice(name: string, type: string): boolean {
    return doubledAffixes(name).some(([start, end]) => {
      const [once, source] = [1, 2].map((n) => this.#stored.get(name.slice(n * start, name.length - n * end)));
      if (once?.type !== type || !this.#later.has(once) || source === undefined) return false;
      return (source.type !== type || !this.#later.has(source)) && (!once.isBeforeSleep || this.#repeated.has(type));
    });
  }
}

/** Returns the lengths of each prefix and suffix that a name has twice. Counters repeat digits by themselves. */
function doubledAffixes(name: string): (readonly [number, number])[] {
  const lengths = Array.from({ length: Math.ceil(name.length / 2) }, (_, length) => length);
  const tail = (length: number): string => name.slice(name.length - length);
  const prefixes = lengths.filter((length) => name.startsWith(name.slice(0, length), length));
  const suffixes = lengths.filter((length) => name.endsWith(tail(length), name.length - length));
  return prefixes
    .flatMap((start) => suffixes.map((end) => [start, end] as const))
    .filter(([start, end]) => /\D/.test(name.slice(0, start) + tail(end)));
}

function sourceTypesOf(stored: StoredParts): Map<string, ReadonlySet<string> | undefined> {
  const phases = new Map<number, Set<string>>();
  for (const { waitNumber, type } of stored.values())
    phases.set(waitNumber, (phases.get(waitNumber) ?? new Set<string>()).add(type));
  const ordered = [...phases].toSorted(([a], [b]) => b - a).map(([, types]) => types);
  return new Map(ordered.flatMap((types, at) => [...types].map((type) => [type, ordered[at + 1]] as const)));
}
