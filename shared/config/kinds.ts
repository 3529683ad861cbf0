import { sizeUnits } from './size-units.ts';
import { formatDuration, parseDuration } from '../time/duration.ts';
import { type Address, formatAddress, parseAddress } from './address.ts';

/** The parser, check and formatter for the values of a setting. */
export interface SettingKind<T> {
  /** Converts the input from a flag, the environment or a file to the value. Undefined if it is invalid. */
  read(raw: unknown): T | undefined;
  /** The allowed form, for messages and tables. */
  form: string;
  /** The placeholder of the value in help: --listen <host:port>. */
  word: string;
  /** Formats a value as text that parses to the same value. */
  format(value: T): string;
  /** Whether the value is never shown. */
  secret?: boolean;
  /** Whether the flag takes no value. */
  isSwitch?: boolean;
  /** Whether the switch has a second flag for false, which begins with --no-. */
  isNegatable?: boolean;
  /** Finds the first invalid entry of a list, with the expected form. */
  firstInvalidEntry?(raw: unknown): { entry: unknown; form: string } | undefined;
  /** Whether the flag may be given several times. */
  isList?: boolean;
}

/** Inclusive limits of a number; each may be left out. */
export interface Range {
  min?: number;
  max?: number;
}

/** Makes a kind from a text parser. `read` returns undefined for an invalid text. */
function fromText<T>(
  word: string,
  form: string,
  read: (text: string) => T | undefined,
  format: (value: T) => string,
): SettingKind<T> {
  return { read: (raw) => (isScalar(raw) ? read(String(raw).trim()) : undefined), form, word, format };
}

function isScalar(raw: unknown): raw is string | number | boolean {
  return typeof raw === 'string' || typeof raw === 'boolean' || Number.isFinite(raw);
}

/** Writes 1024 as 1,024. `toLocaleString` would load the data of a locale at the start of every command. */
function withCommas(value: number): string {
  return String(Number(value.toFixed(6))).replace(/\d+/, (whole) => whole.replaceAll(/\B(?=(?:\d{3})+$)/g, ','));
}

function inRange(value: number | undefined, { min = -Infinity, max = Infinity }: Range): number | undefined {
  return value !== undefined && value >= min && value <= max ? value : undefined;
}

function rangeForm(what: string, { min, max }: Range, show: (value: number) => string): string {
  if (min !== undefined && max !== undefined) return `${what}, ${show(min)} to ${show(max)}`;
  if (min !== undefined) return `${what}, at least ${show(min)}`;
  return max === undefined ? what : `${what}, at most ${show(max)}`;
}

/** A text of 1 to `max` (1,024) characters; `pattern` must match all of it and is described by `form`. */
export function text(
  options: ({ pattern: RegExp; form: string } | { pattern?: undefined; form?: undefined }) & {
    word?: string;
    max?: number;
  } = {},
): SettingKind<string> {
  const { pattern, word = 'text', max = 1_024, form = `a text of 1 to ${withCommas(max)} characters` } = options;
  const read = (value: string): string | undefined =>
    value !== '' && value.length <= max && (pattern?.test(value) ?? true) ? value : undefined;
  return fromText(word, form, read, (value) => value);
}

/** The path of a file or folder. Quotes and ~ need a shell: without one they would become part of the name. */
export function path(word: 'file' | 'folder'): SettingKind<string> {
  return text({
    pattern: /^(?!~(?:\/|$))(?!(["']).*\1$)/s,
    form: `the path of a ${word}, without quotes around it, and written out where a shell would take ~`,
    word,
  });
}

/** A text of up to `max` characters as it was given: white space at its ends belongs to it, and it may be empty. */
export function verbatim(options: {
  max: number;
  word?: string;
  pattern?: RegExp;
  form?: string;
}): SettingKind<string> {
  const { max, word = 'text', pattern, form = `a text of at most ${withCommas(max)} characters` } = options;
  const read = (raw: unknown): string | undefined =>
    typeof raw === 'string' && raw.length <= max && (pattern?.test(raw) ?? true) ? raw : undefined;
  return { read, form, word, format: (value) => value };
}

/** A name of 1 to `max` letters, digits and marks, as ZooKeeper and the store keep it. */
export function name(max: number, marks: '._-' | '._:-'): SettingKind<string> {
  const pattern = new RegExp(`^[A-Za-z0-9${marks}]{1,${max}}$`);
  return text({ pattern, form: `1 to ${max} of A-Z a-z 0-9 ${marks.split('').join(' ')}`, word: 'name' });
}

/** A text that is never shown. */
export function secret(options: Parameters<typeof text>[0] = {}): SettingKind<string> {
  return { ...text(options), secret: true };
}

/** A word from a list, in upper or lower case. */
export function choice<const T extends string>(words: readonly T[]): SettingKind<T> {
  return fromText(
    words.join('|'),
    `one of ${words.join(', ')}`,
    (value) => words.find((word) => word.toLowerCase() === value.toLowerCase()),
    (value) => value,
  );
}

/** true or false; as a flag it needs no value. */
export function bool(): SettingKind<boolean> {
  const read = (value: string): boolean | undefined =>
    /^(?:true|1)$/i.test(value) ? true : /^(?:false|0)$/i.test(value) ? false : undefined;
  return { ...fromText('true|false', 'true or false', read, String), isSwitch: true };
}

/** A switch for a stored value: --x sets it, --no-x resets it, and without either it stays. */
export function negatable(): SettingKind<boolean> {
  return { ...bool(), isNegatable: true };
}

/** Writes out a number that Go, and so Helm, has given an exponent: 5e+06. */
function withoutExponent(value: string): string {
  return /^-?\d(?:\.\d+)?e\+\d\d$/.test(value) ? String(Number(value)) : value;
}

/** A whole number. */
export function int(range: Range = {}): SettingKind<number> {
  const read = (value: string): number | undefined =>
    /^-?\d{1,15}$/.test(withoutExponent(value)) ? inRange(Number(value), range) : undefined;
  return fromText('number', rangeForm('a whole number', range, withCommas), read, String);
}

/** A number that may have decimals. */
export function decimal(range: Range = {}): SettingKind<number> {
  const read = (value: string): number | undefined =>
    /^-?\d{1,15}(\.\d{1,15})?$/.test(withoutExponent(value)) ? inRange(Number(value), range) : undefined;
  return fromText('number', rangeForm('a number', range, withCommas), read, String);
}

/** The value, or the word none. */
export function orNone<T>(kind: SettingKind<T>): SettingKind<T | 'none'> {
  return {
    read: (raw) => (raw === 'none' ? raw : kind.read(raw)),
    form: `${kind.form}, or none`,
    word: `${kind.word}|none`,
    format: (value) => (value === 'none' ? 'none' : kind.format(value as T)),
  };
}

/** A duration such as "250ms", "10s", "5m", "2h" or "7d". The value and the limits are milliseconds. */
export function duration(range: Range = {}): SettingKind<number> {
  const form = rangeForm('a duration such as 250ms, 10s, 5m, 2h, 7d', range, formatDuration);
  return fromText(
    'duration',
    form,
    (value) => inRange(parseDuration(value) ?? parseGoDuration(value), range),
    formatDuration,
  );
}

/** Parses hours, minutes and seconds as Go writes them: 168h0m0s. */
function parseGoDuration(value: string): number | undefined {
  const parts = /^(?=.)(\d+h)?(\d+m)?(\d+(?:\.\d+)?s)?$/.exec(value)?.slice(1);
  return parts?.filter(Boolean).reduce((sum, part) => sum + (parseDuration(part) ?? 0), 0);
}

function parseSize(value: string): number | undefined {
  // Kubernetes writes 1Gi.
  const match = /^(\d+(?:\.\d+)?)(B|[KMGT]iB|[MGT]B)$/.exec(value.replace(/i$/, 'iB'));
  return match === null ? undefined : Math.round(Number(match[1]) * sizeUnits[match[2] as keyof typeof sizeUnits]);
}

/** Formats a size as the shortest exact text: 4194304 becomes "4MiB". */
export function formatSize(bytes: number): string {
  for (const unit of ['GiB', 'MiB', 'KiB'] as const)
    if (bytes >= sizeUnits[unit] && bytes % sizeUnits[unit] === 0) return `${bytes / sizeUnits[unit]}${unit}`;
  return `${bytes}B`;
}

/** A size such as "512B", "64KiB", "4MiB", "1GiB" or "50GB". The value and the limits are bytes. */
export function size(range: Range = {}): SettingKind<number> {
  const form = rangeForm('a size such as 512B, 64KiB, 4MiB, 1GiB', range, formatSize);
  return fromText('size', form, (value) => inRange(parseSize(value), range), formatSize);
}

/** host:port. Port 0: the system chooses a free one. */
export function address(): SettingKind<Address> {
  return fromText('host:port', 'host:port, such as 127.0.0.1:7401 or [::1]:7401', parseAddress, formatAddress);
}

/** An address to listen on. Without a host, as in :7490, it means 0.0.0.0. */
export function listenAddress(): SettingKind<Address> {
  const { word, form } = address();
  return fromText(word, form, (value) => parseAddress(value.replace(/^:/, '0.0.0.0:')), formatAddress);
}

const hostName = String.raw`\*|(?:\*\.)?[\w-]+(?:\.[\w-]+)*(?:\/\d{1,2})?`;
const ipv6Address = String.raw`\[[\da-f:.]+\]|[\da-f:.]*:[\da-f.]*:[\da-f:.]*(?:\/\d{1,3})?`;

/** Servers that calls may reach: a host, the hosts of a domain, an address or a range, each with a port or without. */
export function target(): SettingKind<string> {
  return text({
    word: 'target',
    pattern: new RegExp(String.raw`^(?:${hostName}|${ipv6Address})(?::\d{1,5})?$`, 'i'),
    form: 'a host or an address, such as *.example.com, 10.1.0.0/16 or 127.0.0.1:8080',
  });
}

/** Splits the input of a list into its entries. */
export function entriesOf(raw: unknown, commas = true): unknown[] {
  if (Array.isArray(raw)) return raw.flatMap((each) => entriesOf(each, commas));
  return typeof raw === 'string' && commas ? raw.split(',').filter((part) => part.trim() !== '') : [raw];
}

/** Several values: commas between them (unless their texts may hold some), a list in a file, or the flag several times. */
export function list<T>(item: SettingKind<T>, options: { commas?: boolean } = {}): SettingKind<T[]> {
  const { commas = true } = options;
  return {
    read: (raw) => {
      const values = entriesOf(raw, commas).map((entry) => item.read(entry));
      return values.includes(undefined) ? undefined : (values as T[]);
    },
    form: `${commas ? 'a list, comma between its entries' : 'a list'}; each ${item.form}`,
    word: `${item.word}${commas ? ',…' : ''}`,
    format: (values) => values.map((value) => item.format(value)).join(','),
    firstInvalidEntry: (raw) => {
      const entry = entriesOf(raw, commas).find((part) => item.read(part) === undefined);
      return entry === undefined ? undefined : { entry, form: item.form };
    },
    isList: true,
  };
}
