import { formatDuration, parseDuration } from '../../../../shared/time/duration.ts';
import { Unparsed } from './values.ts';
import { parseWallTime, wallTime } from '../zones.ts';

/** The way in which a value is written in a text input. */
interface Notation {
  /** Returns undefined if the text is no value. */
  parse: (text: string, zone: string) => unknown;
  format: (value: never, zone: string) => string;
}

const whole: Notation = {
  parse: (text) => (/^[+-]?\d{1,10}$/.test(text) && Math.abs(Number(text) + 0.5) < 2 ** 31 ? Number(text) : undefined),
  format: String,
};
const duration: Notation = {
  parse: (text) => (text === '0' ? 0 : [parseDuration(text)].find(Number.isSafeInteger)),
  format: (ms: string) => formatDuration(Number(ms)),
};

function listOf({ parse, format }: Notation): Notation {
  return {
    parse: (text, zone) => {
      const values = (text.match(/[^\s,，]+/g) ?? []).map((each) => parse(each, zone));
      return values.includes(undefined) ? undefined : values;
    },
    format: (values: never[], zone) => values.map((value) => format(value, zone)).join(', '),
  };
}

const text: Notation = { parse: String, format: String };

const notations = {
  text,
  /** Text in which blanks at the ends count. */
  exact: text,
  whole,
  decimal: { parse: (typed) => [Number(typed)].find(Number.isFinite), format: String },
  wholes: listOf(whole),
  duration,
  durations: listOf(duration),
  time: {
    parse: (typed, zone) => [parseWallTime(typed, zone)].find(Number.isFinite),
    format: (ms: string, zone) => wallTime(Number(ms), zone),
  },
} satisfies Record<string, Notation>;

export type NotationName = keyof typeof notations;

export function isNotation(name: string): name is NotationName {
  return name in notations;
}

/** Converts typed text to a value, to Unparsed, or to undefined if there is no text. */
export function parseText(name: NotationName, typed: string, zone = 'UTC'): unknown {
  const given = name === 'exact' ? typed : typed.trim();
  return given === '' ? undefined : (notations[name].parse(given, zone) ?? new Unparsed(typed));
}

export function formatValue(name: NotationName, value: unknown, zone = 'UTC'): string {
  if (value instanceof Unparsed) return value.text;
  return value === undefined ? '' : notations[name].format(value as never, zone);
}

/** Gives an edited text the CRLF of its original, which a textarea turns into LF. */
export function withLineEndsOf(original: string, edited: string): string {
  return original.includes('\r\n') && !/(?<!\r)\n/.test(original) ? edited.replaceAll('\n', '\r\n') : edited;
}
