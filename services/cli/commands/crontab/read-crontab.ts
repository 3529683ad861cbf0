import { isUtf8 } from 'node:buffer';
import { readText } from '../../../../shared/text/read-text.ts';
import { readSchedule } from './cron-schedule.ts';

/*
 * Reads a crontab as crontab(5) of cronie describes it. A setting of a variable applies to the entries below it.
 */

/** A valid crontab entry. */
export interface CronEntry {
  /** Line number, from 1. */
  line: number;
  /** Cron expression in the dialect UNIX. */
  schedule: string;
  /** User column. Only system crontabs have it. */
  user: string;
  /** Raw text after the time and the user. */
  text: string;
  command: string;
  /** Standard input: the text after the first % of the line. */
  input: string;
  /** Variables set above this entry. */
  variables: Readonly<Record<string, string>>;
}

/** A line that cannot be imported. */
export interface SkippedLine {
  line: number;
  text: string;
  reason: string;
}

/** A parsed crontab, in line order. */
export interface Crontab {
  entries: CronEntry[];
  invalid: SkippedLine[];
  /** Lines that set variables which have no effect outside of cron. */
  ineffective: SkippedLine[];
}

/** Variables that only cron itself reads, with the message for each. */
const cronOnlyVariables: Readonly<Record<string, string>> = {
  MAILTO: 'failures are mailed by the alert rules below; lts job logs shows the output',
  MAILFROM: 'mail_from of a channel takes its place',
  RANDOM_DELAY: 'jobs start without a random delay',
  MLS_LEVEL: 'jobs run in the security context of the agent',
};

/**
 * Maximum variables that are kept. It exceeds the limit of a job, so entries below further variables are refused
 * anyway.
 */
const maxVariables = 100;
const noBreakSpace = /[\u00a0\u2007\u202f]/;

/** Whether a text has a no-break space, as pasted from web pages. Cron and shells do not treat it as a separator. */
export const hasNoBreakSpace = (text: string): boolean => noBreakSpace.test(text);

/** Decodes a crontab, whose comments may have any encoding. Throws UnknownEncoding. */
export function crontabText(bytes: Buffer): string {
  // UTF-16 has NUL bytes.
  if (isUtf8(bytes) || bytes.includes(0)) return readText(bytes);
  const withoutComments = bytes.toString('latin1').replaceAll(/^(?:\xef\xbb\xbf)?[ \t]*#.*/gm, '');
  return readText(Buffer.from(withoutComments, 'latin1'));
}

/**
 * Parses a crontab.
 *
 * @param isSystem whether a user precedes each command, as in /etc/crontab and /etc/cron.d
 */
export function readCrontab(text: string, isSystem: boolean): Crontab {
  const crontab: Crontab = { entries: [], invalid: [], ineffective: [] };
  let variables: Record<string, string> = {};
  text.split(/\r\n?|\n/).forEach((raw, index) => {
    const line = index + 1;
    const content = raw.trim();
    if (content === '' || content.startsWith('#')) return;
    const variable = readVariable(content);
    if (variable !== undefined) {
      const [name, value] = variable;
      if (Object.keys(variables).length < maxVariables) variables = { ...variables, [name]: value };
      const why = Object.hasOwn(cronOnlyVariables, name) ? cronOnlyVariables[name] : undefined;
      if (why !== undefined && value !== '') crontab.ineffective.push({ line, text: content, reason: why });
      return;
    }
    const read = readEntry(content, isSystem);
    if (typeof read !== 'string') return void crontab.entries.push({ line, ...read, variables });
    const reason = hasNoBreakSpace(content)
      ? 'it has a no-break space (U+00A0 or its like); type a space in its place'
      : read;
    crontab.invalid.push({ line, text: content, reason });
  });
  return crontab;
}

const quoted = String.raw`"[^"]*"|'[^']*'`;
const variablePattern = new RegExp(String.raw`^(${quoted}|[^\s='"][^\s=]*)\s*=\s*(?:(${quoted})\s*|([^\s'"].*|))$`);

/** Parses NAME=value, where either side may be quoted. Returns undefined for other lines. */
function readVariable(content: string): [name: string, value: string] | undefined {
  const [, name = '', inQuotes, plain = ''] = variablePattern.exec(content) ?? [];
  if (name === '') return undefined;
  return [withoutQuotes(name), inQuotes === undefined ? plain.trimEnd() : withoutQuotes(inQuotes)];
}

const withoutQuotes = (text: string): string => (/^["']/.test(text) ? text.slice(1, -1) : text);

type EntryContent = Pick<CronEntry, 'schedule' | 'user' | 'text' | 'command' | 'input'>;

/** Parses an entry, or returns the reason why it cannot be imported. */
function readEntry(content: string, isSystem: boolean): EntryContent | string {
  // A leading minus only turns off cron's logging.
  const entry = content.replace(/^-[ \t]*/, '');
  const fields = entry.startsWith('@') ? 1 : 5;
  const words = new RegExp(String.raw`^((?:\S+[ \t]+){${fields}})(.*)$`, 's').exec(entry);
  if (words === null) return `it has no command after its ${fields === 1 ? 'time' : 'five time fields'}`;
  const [, times = '', rest = ''] = words;
  const schedule = readSchedule(times.trim().split(/[ \t]+/));
  if (typeof schedule !== 'string') return schedule.reason;
  const [, user = '', afterUser = ''] = isSystem ? (/^(\S+)[ \t]+(.*)$/.exec(rest) ?? []) : ['', '', rest];
  if (isSystem && user === '') return 'it has no command after its user';
  // The only option of cron here is -n: mail only after a failure.
  const text = afterUser.replace(/^(?:-n[ \t]+)/, '');
  const { command, input } = splitInput(text);
  if (command.trim() === '') return 'it has no command';
  return { schedule, user, text, command, input };
}

/**
 * Splits the command from its standard input. The first unescaped % ends the command; each further one is a newline of
 * the input, which also ends in one. In the command, a backslash also escapes a backslash, and both stay: `a \\%b` is
 * the command `a \\`.
 */
function splitInput(text: string): { command: string; input: string } {
  const end = [...text.matchAll(/\\.|%/gs)].find(([found]) => found === '%')?.index ?? text.length;
  const input = text.slice(end + 1).replaceAll(/\\?%/g, (found) => (found === '%' ? '\n' : '%'));
  return {
    command: text.slice(0, end).replaceAll('\\%', '%'),
    input: input === '' || input.endsWith('\n') ? input : `${input}\n`,
  };
}
