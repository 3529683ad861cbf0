import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { groupForm } from '../../../../shared/job/job-names.ts';
import { isTaskId } from '../../../../shared/job/names/name-rule.ts';
import { formatInstant } from '../../../../shared/schedule/instant.ts';
import { zoneOf } from '../../../../shared/schedule/zone.ts';
import { UsageError } from '../../usage-error.ts';
import { importedName } from '../../../../shared/job/names/hashed-names.ts';

/** Fields of a job, as a file for `lts apply` has them. */
export type FileJob = Record<string, unknown>;

/** The options that all importers of jobs share, and the present time. */
export interface ImportContext {
  zone: string | undefined;
  group: string | undefined;
  /** Active profiles of Spring Boot, for ElasticJob. */
  profile?: readonly string[] | undefined;
  now: number;
}

/** Thrown for a job of the source that cannot become a schedule. The message is the reason. */
export class LeftOut extends Error {}

/** Times of a job that only starts by hand or as a follower. A schedule needs a time in the future. */
export const withoutTimes: FileJob = { cron_expression: '0 0 0 1 1 ? 2099', cron_dialect: 'QUARTZ', suspended: true };

/** Number of values of the second, the minute and the hour. */
const timeFieldSizes = [60, 60, 24];

/** One job of the source, with its imported form and its notes. */
export class Entry {
  /** Name of the job in the source, as one line. */
  readonly source: string;
  job: FileJob = {};
  /** Differences from the source. They never hold values of parameters. */
  readonly notes: string[] = [];
  /** The reason, if the job is left out. */
  leftOut: string | undefined;
  /** The next time that the source has stored. 0 if there is none. */
  storedNext = 0;
  readonly #context: ImportContext;

  constructor(source: string, context: ImportContext) {
    this.source = titleOf(source);
    this.#context = context;
  }

  /** Runs a step of the mapping, unless the job is left out. The step may throw LeftOut. */
  map(step: (entry: this) => void): this {
    try {
      if (this.leftOut === undefined) step(this);
    } catch (error) {
      if (!(error instanceof LeftOut)) throw error;
      this.leftOut = error.message;
    }
    return this;
  }

  /** Adds fields to the job, except for undefined and empty ones. */
  set(fields: FileJob): void {
    for (const [name, value] of Object.entries(fields)) if (value !== undefined && value !== '') this.job[name] = value;
  }

  note(text: string): void {
    this.notes.push(text);
  }

  /** Sets task and group. A name that is not valid is replaced by its hash. */
  name(task: string, sourceGroup: string): void {
    const group = this.#context.group ?? sourceGroup;
    const [isTaskValid, isGroupValid] = [isTaskId(task), groupForm.test(group)];
    this.set({
      task_id: isTaskValid ? task : importedName('job', task),
      node_group: isGroupValid ? group : importedName('group', group),
      title: isTaskValid ? undefined : titleOf(task),
    });
    if (!isTaskValid) this.note('its task_id is a hash of its name, which is kept as the title');
    if (!isGroupValid) this.note(`${quoted(group)} is no valid name of a group`);
  }

  /** Sets the type to a Java class, without its package if it is too long. */
  javaClass(name: string): void {
    this.set({ type: name.length <= 128 ? name : name.slice(name.lastIndexOf('.') + 1) });
    if (name.length > 128) this.note('the type is the class without its package');
  }

  /** Sets a cron expression of Quartz, which all four sources use, with its handling of clock changes. */
  cron(expression: string, zone = ''): void {
    if (expression.trim() === '') throw new LeftOut('its cron expression is empty');
    const given = expression.trim().split(/\s+/);
    // Older copies of Quartz's parser take a step that leaves its field, as in 0/60, and never use it.
    const fields = given.map((field, at) => {
      const [, first, step] = /^(\*|\d+)\/(\d+)$/.exec(field) ?? [];
      return Number(step) >= (timeFieldSizes[at] ?? Infinity) ? String(Number(first) || 0) : field;
    });
    if (fields.join() !== given.join()) this.note(`a step in ${quoted(given.join(' '))} had no effect, and is removed`);
    this.set({
      cron_expression: fields.join(' '),
      cron_dialect: 'QUARTZ',
      time_zone: this.zone(zone),
      dst_gap: 'SKIP',
      dst_overlap: 'SECOND',
    });
  }

  /** Returns the IANA name for a zone of Java, or --zone if it is empty. Throws UsageError if that is missing too. */
  zone(javaName = ''): string {
    const { zone } = this.#context;
    if (javaName === '' && zone === undefined)
      throw new UsageError(
        `${this.source} has no time zone of its own; give that of the old scheduler's Java process, such as --zone Asia/Shanghai`,
      );
    const name = javaName === '' ? zone : ianaName(javaName);
    if (name === undefined) throw new LeftOut(`the time zone ${quoted(javaName)} has no IANA name`);
    return name;
  }
}

/** Zones without daylight saving time for the offsets that Etc/GMT does not have. */
const zonesByOffset: Readonly<Record<string, string>> = {
  '+3:30': 'Asia/Tehran',
  '+4:30': 'Asia/Kabul',
  '+5:30': 'Asia/Kolkata',
  '+5:45': 'Asia/Kathmandu',
  '+6:30': 'Asia/Yangon',
  '+9:30': 'Australia/Darwin',
};

/** Converts a zone of Java, such as GMT+08:00, to an IANA name. Returns undefined if there is none. */
export function ianaName(javaName: string): string | undefined {
  const [, sign, hours, minutes = '00'] = /^(?:GMT|UTC)([+-])(\d\d?):?(\d\d)?$/.exec(javaName) ?? [];
  if (sign !== undefined && minutes !== '00') return zonesByOffset[`${sign}${Number(hours)}:${minutes}`];
  // The names Etc/GMT have the opposite sign.
  const name = sign === undefined ? javaName : `Etc/GMT${sign === '+' ? '-' : '+'}${Number(hours)}`;
  try {
    zoneOf(name);
    return name;
  } catch (error) {
    if (error instanceof LtsError) return undefined;
    throw error;
  }
}

/** Returns the IANA name for --zone, if it is given. Throws UsageError. */
export function zoneOption(given: string | undefined): string | undefined {
  const zone = given === undefined ? undefined : ianaName(given);
  if (given !== undefined && !zone) throw new UsageError(`--zone ${given} is no time zone such as Asia/Shanghai`);
  return zone;
}

/** Makes one line of a text, as long as a title may be. */
export function titleOf(text: string): string {
  return Array.from(oneLine(text).trim()).slice(0, 200).join('');
}

export function oneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ');
}

/** Formats a time for the file. Undefined for 0 or less, which the sources store for none. */
export function timeOf(ms: number): string | undefined {
  return ms > 0 ? formatInstant(ms) : undefined;
}

/** Reads a value from a table of constants. */
export function lookUp<T>(table: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}
