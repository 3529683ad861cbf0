import { LtsError } from '../errors/lts-error.js';
import { quoted } from '../errors/quoted.js';

/**
 * A period in which a zone has one UTC offset. It also ends, without a jump, where a table of offsets ends. Times are
 * milliseconds. The offset is local time minus UTC.
 */
export interface OffsetPeriod {
  readonly start: number;
  /** The first instant after the period. */
  readonly end: number;
  readonly offset: number;
  /** The offsets just before `start`, and from `end` on. */
  readonly before: number;
  readonly after: number;
}

/** A time zone. It finds the offset period of an instant. */
export interface Zone {
  /** The requested name. UTC for ''. */
  readonly name: string;
  at(instant: number): OffsetPeriod;
}

/** A table of offsets spans about 398 days. It ends between two whole seconds, where no zone changes its offset. */
const tableMs = 2 ** 35;
/**
 * The sampling interval: three days. No zone has changed its offset twice within seven days since 1970, so no change is
 * missed.
 */
const sampleMs = 2 ** 28;

/**
 * A zone that gets its offsets from Intl, which takes about a microsecond per call. So each table is built only once,
 * by samples and bisection, and only for years that are needed.
 */
class IanaZone implements Zone {
  readonly name: string;
  readonly #format: Intl.DateTimeFormat;
  readonly #tables = new Map<number, OffsetPeriod[]>();
  #last: OffsetPeriod | undefined;

  constructor(name: string, format: Intl.DateTimeFormat) {
    this.name = name;
    this.#format = format;
  }

  at(instant: number): OffsetPeriod {
    if (this.#last !== undefined && instant >= this.#last.start && instant < this.#last.end) return this.#last;
    const index = Math.floor(instant / tableMs);
    let table = this.#tables.get(index);
    if (table === undefined) {
      table = this.#makeTable(index * tableMs);
      this.#tables.set(index, table);
    }
    const found = table.find(({ end }) => instant < end);
    if (found === undefined) throw new LtsError('INTERNAL', `no offset of ${this.name} at ${instant}`);
    this.#last = found;
    return found;
  }

  #makeTable(start: number): OffsetPeriod[] {
    const periods: OffsetPeriod[] = [];
    const first = this.#offset(start);
    let open = { start, offset: first, before: first };
    for (let sample = start; sample < start + tableMs; sample += sampleMs) {
      const after = this.#offset(sample + sampleMs);
      if (after === open.offset) continue;
      const change = this.#changeBetween(sample, sample + sampleMs, open.offset);
      periods.push({ ...open, end: change, after });
      open = { start: change, offset: after, before: open.offset };
    }
    return [...periods, { ...open, end: start + tableMs, after: open.offset }];
  }

  /**
   * Returns the first instant, in whole seconds, whose offset is not `offset`. It lies after `low` and at or before
   * `high`.
   */
  #changeBetween(low: number, high: number, offset: number): number {
    let [before, after] = [Math.floor(low / 1_000), Math.ceil(high / 1_000)];
    while (after - before > 1) {
      const middle = Math.floor((before + after) / 2);
      if (this.#offset(middle * 1_000) === offset) before = middle;
      else after = middle;
    }
    return after * 1_000;
  }

  #offset(instant: number): number {
    const match = /GMT(?:([+-])(\d{2}):(\d{2})(?::(\d{2}))?)?$/.exec(this.#format.format(instant));
    if (match === null) throw new LtsError('INTERNAL', `no offset of ${this.name} at ${instant}`);
    const [, sign, hours = '0', minutes = '0', seconds = '0'] = match;
    return (sign === '-' ? -1 : 1) * ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000;
  }
}

const utcPeriod: OffsetPeriod = { start: -Infinity, end: Infinity, offset: 0, before: 0, after: 0 };
const utc: Zone = { name: 'UTC', at: () => utcPeriod };

/** Zones by lower-case name. Only names that Intl knows are added, so the map stays small. */
const zonesByName = new Map<string, Zone>([
  ['', utc],
  ['utc', utc],
]);

/** Returns the zone of an IANA name. '' means UTC. Throws INVALID_ARGUMENT. */
export function zoneOf(name: string): Zone {
  const key = name.toLowerCase();
  let zone = zonesByName.get(key);
  if (zone === undefined) {
    zone = new IanaZone(name, formatOf(name));
    zonesByName.set(key, zone);
  }
  return zone;
}

function formatOf(name: string): Intl.DateTimeFormat {
  // Newer versions of Intl also accept +05:30, which is no zone and would allow any number of entries.
  if (/^[A-Za-z]/.test(name)) {
    try {
      return new Intl.DateTimeFormat('en-US', { timeZone: name, timeZoneName: 'longOffset' });
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
    }
  }
  throw new LtsError(
    'INVALID_ARGUMENT',
    `time zone ${quoted(name)} is not known; use a name of the IANA list such as Europe/Berlin, or leave it empty for UTC`,
    { field: 'time_zone' },
  );
}
