import { preferences } from './state/preferences.ts';
import { now } from './state/time.ts';
import { t } from './texts/texts.ts';

const formats = new Map<string, Intl.DateTimeFormat>();

function formatOf(zone: string | undefined, options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  const chosen = zone ?? (preferences.value.zone === 'utc' ? 'UTC' : undefined);
  const key = JSON.stringify([chosen, options]);
  const known = formats.get(key);
  if (known !== undefined) return known;
  // Use en-GB, which puts the day before the month, as most of the world does.
  const language = preferences.value.language === 'en' ? 'en-GB' : preferences.value.language;
  const made = new Intl.DateTimeFormat(language, {
    hourCycle: 'h23',
    ...options,
    ...(chosen === undefined ? {} : { timeZone: chosen }),
  });
  formats.set(key, made);
  return made;
}

const day = { year: 'numeric', month: 'short', day: 'numeric' } as const;
const clock = { hour: '2-digit', minute: '2-digit', second: '2-digit' } as const;
const week = 7 * 86_400_000;

/** Formats a time as briefly as its distance from now allows: 14:03:12, Fri 14:03, 4 Dec 14:03. */
export function formatTime(at: number, zone?: string): string {
  const today = formatOf(zone, day);
  const { second: _, ...minutes } = clock;
  const date = today.format(at);
  if (date === today.format(now.value))
    return formatOf(zone, at > now.value && at % 60_000 === 0 ? minutes : clock).format(at);
  // All times of one day get the same form.
  const nearMs = 5 * 86_400_000;
  if (Math.abs(at - now.value) < nearMs || date === today.format(now.value + Math.sign(at - now.value) * nearMs))
    return formatOf(zone, { weekday: 'short', ...minutes }).format(at);
  const isFar = Math.abs(at - now.value) > 40 * week;
  return formatOf(zone, { ...(isFar ? { year: 'numeric' } : {}), month: 'short', day: 'numeric', ...minutes }).format(
    at,
  );
}

/** Formats a fire time, with seconds only if they are not zero. */
export function formatFire(at: number, zone: string): string {
  const { second: _, ...minutes } = clock;
  const time = at % 60_000 === 0 ? minutes : clock;
  return formatOf(zone, { ...day, weekday: 'short', ...time, timeZoneName: 'short' }).format(at);
}

/** Formats a time with date and zone, for tooltips and details. */
export function formatFullTime(at: number, zone?: string): string {
  return formatOf(zone, { ...day, weekday: 'short', ...clock, timeZoneName: 'short' }).format(at);
}

/** Formats the time of a log line, with milliseconds. */
export function formatLogTime(at: number): string {
  return formatOf(undefined, { ...clock, fractionalSecondDigits: 3 }).format(at);
}

/** Formats a duration in its two largest units: 5 ms, 1.2 s, 3 min 4 s, 2 d 5 h. */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.max(0, Math.round(ms))} ms`;
  if (ms < 10_000) return `${(ms / 1_000).toFixed(1)} ${t.units.seconds}`;
  const seconds = Math.round(ms / 1_000);
  const parts: [number, string][] = [
    [Math.floor(seconds / 86_400), t.units.days],
    [Math.floor(seconds / 3_600) % 24, t.units.hours],
    [Math.floor(seconds / 60) % 60, t.units.minutes],
    [seconds % 60, t.units.seconds],
  ];
  const first = parts.findIndex(([count]) => count > 0);
  return parts
    .slice(first, first + 2)
    .filter(([count]) => count > 0)
    .map(([count, unit]) => `${count} ${unit}`)
    .join(' ');
}

/** Formats a distance from now. From a minute on it has no seconds, which would only flicker. */
export function formatDistance(ms: number): string {
  return formatDuration(ms < 60_000 ? ms : ms - (ms % 60_000));
}

/** Returns the name of a job type. The built-in ones have words. */
export function formatType(type = ''): string {
  return Object.hasOwn(t.builtInTypes, type) ? (t.builtInTypes[type] ?? type) : type || t.standardType;
}

const numberFormats = new Map<string, Intl.NumberFormat>();

/**
 * Returns the cached number format of the viewer's language. Creating one takes longer than using it a hundred times.
 */
function numberFormatOf(style: 'decimal' | 'percent'): Intl.NumberFormat {
  const { language } = preferences.value;
  const key = `${language} ${style}`;
  const known = numberFormats.get(key);
  if (known !== undefined) return known;
  const options = style === 'percent' ? { style, maximumSignificantDigits: 2 } : {};
  const made = new Intl.NumberFormat(language, options);
  numberFormats.set(key, made);
  return made;
}

/** Formats a number with separators. */
export function formatCount(value: number): string {
  return numberFormatOf('decimal').format(value);
}

/** Formats a fraction as a percentage. */
export function formatShare(value: number): string {
  return numberFormatOf('percent').format(value);
}

/** Formats a size in B, KiB or MiB. */
export function formatSize(bytes: number): string {
  if (bytes < 1_024) return `${bytes} B`;
  return bytes < 1_048_576 ? `${(bytes / 1_024).toFixed(1)} KiB` : `${(bytes / 1_048_576).toFixed(1)} MiB`;
}

/** Pattern of invisible characters. Zero-width joiners are excluded, because many scripts and emoji need them. */
const invisiblePattern = /[\p{Cc}\p{Bidi_Control}\u200B\u2028\u2029\u2060\uFEFF]/gu;

/** Escapes invisible and bidirectional control characters in user text. */
export function escapeInvisible(text: string): string {
  return text.replaceAll(invisiblePattern, (char) =>
    char === '\n' || char === '\t' ? char : `\\u{${char.charCodeAt(0).toString(16).padStart(4, '0')}}`,
  );
}

/** Truncates a text to one line of a list. */
export function shortened(text: string, length = 300): string {
  const line = text
    .slice(0, length * 2)
    .replaceAll(/\s+/g, ' ')
    .trim();
  return line.length <= length ? line : `${line.slice(0, length)}…`;
}

/** Returns the short name of the console's zone after a blank, if its clock differs from that of another zone. */
export function zoneMark(at: number, other: string): string {
  if (formatOf(other, clock).format(at) === formatOf(undefined, clock).format(at)) return '';
  const parts = formatOf(undefined, { timeZoneName: 'short' }).formatToParts(at);
  return ` ${parts.find(({ type }) => type === 'timeZoneName')?.value ?? ''}`;
}
