/** Reduces the messages of failures to what those of one cause have in common. */
import { outputHeadOf } from '../job/failure-output.ts';

/** Maximum characters and lines that are compared. Later lines are mostly a stack trace. */
const [maxCharacters, maxLines] = [600, 3];
/**
 * Patterns of values that differ between failures of one cause, with their placeholders. Each pattern ends within a
 * line.
 */
const variablePatterns: readonly (readonly [RegExp, string])[] = [
  [/\b[a-z][a-z0-9+.-]{1,20}:\/\/[^\s"'<>]{1,300}/gi, '<address>'],
  // An e-mail address. Its domain ends in letters, unlike the version in name@1.2.3.
  [/[\p{L}\d._%+-]{1,64}@(?:[\p{L}\d-]{1,63}\.){1,8}\p{L}{2,24}/gu, '<address>'],
  [/"[^"\n]{1,300}"|`[^`\n]{1,300}`|“[^”\n]{1,300}”|「[^」\n]{1,300}」/g, '<text>'],
  // An apostrophe within a word is no quotation mark.
  [/(?<![\p{L}\d])'[^'\n]{1,300}'(?![\p{L}\d])/gu, '<text>'],
  [/\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/gi, '<id>'],
  [/\b(?=[a-f]{0,40}\d)[0-9a-f]{8,64}\b/gi, '<id>'],
  // Request ids: by their label, by a prefix such as req_, or by digits that are scattered among letters.
  [/\b((?:request|req|trace|correlation)[ _-]?id[:= ]{1,3})[\w+/=-]{6,200}/gi, '$1<id>'],
  [/\b[a-z]{2,8}_(?=[A-Za-z]{0,64}\d|(?:[a-z]{0,64}[A-Z]){3})[A-Za-z\d]{10,200}\b/g, '<id>'],
  [/\b(?=(?:[A-Za-z]{0,64}\d{1,64}[A-Za-z]){2})[A-Za-z\d]{12,200}\b/g, '<id>'],
  [/\d+(?:[.,:]\d+)*/g, '#'],
];

/** Patterns of a status code of HTTP, SMTP or FTP: after a word that announces it, and before its own text. */
const statusPatterns: readonly RegExp[] = [
  /(?:(?:status|error|response)[ _-]?code|\b(?:status|responded(?: with)?|http(?:\/[\d.]{1,3})?|smtp|ftp)(?: error)?|状态码|错误码)[ :：="'([]{1,4}([1-5]\d\d)(?![\w/]|[.,]\d)/gi,
  // After these verbs, a number before a word is a count.
  /\b(?:returned|replied|answered|got|received|gave|failed with) ([45]\d\d)(?=$|[:;)]|[.,](?!\d)| (?:[A-Z(]|(?:for|from|on|at|after)\b))/g,
  /(?:^|: \(?)([45]\d\d)(?= [A-Z][a-z]|[ -][45]\.\d|, b['"])/g,
];

const errorWordPattern = /error|exception|fatal|panic/i;

/** The beginning of the message of a run that failed by its parts, up to the error of the first of them. */
const partsHeadPattern =
  /^\d+ of \d+ (?:steps|shards|items) failed(?:[^\n]*\n|; )((?:[\w.-]|[^\p{ASCII}\s])+)(?: \(.*?\))?: /u;

/** Whether a run has failed because its shards or steps have. */
export function isFailureOfParts(message: string): boolean {
  return partsHeadPattern.test(message);
}

/** Returns the error of the first failed part if the run has failed by its parts, otherwise the message. */
export function errorOf(message: string): string {
  if (!isFailureOfParts(message)) return message;
  const [line = ''] = message.replace(partsHeadPattern, '').split('\n', 1);
  return errorOf(line);
}

/** Returns the name of the first failed step or shard. Undefined unless the run has failed by its parts. */
export function failedPartOf(message: string): string | undefined {
  return partsHeadPattern.exec(message)?.[1];
}

/** Returns a message for one line of a table. A run that has failed by its steps or shards shows the first with its error. */
export function withPartError(message: string): string {
  return isFailureOfParts(message)
    ? `${failedPartOf(message)}: ${errorOf(message)} (${message.split('\n', 1)[0]})`
    : message;
}

/** Whether a failure has only an exit code or a status, which many causes share. */
export function isBareCode(message: string): boolean {
  const error = errorOf(message);
  return outputHeadOf(error) === error;
}

function linesOf(text: string): string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !/^at\s/.test(line));
}

/**
 * Returns the lines that tell why a script has failed: the last one that names an error, and the very last one. Empty
 * for other messages.
 */
export function scriptErrorLines(message: string): string[] {
  if (!/^(exit code|the program)/.test(outputHeadOf(message) ?? '')) return [];
  const output = linesOf(message).slice(1);
  const named = output.slice(0, -1).findLast((line) => errorWordPattern.test(line));
  const last = output.slice(-1);
  return named === undefined || errorWordPattern.test(last.join()) ? last : [named, ...last];
}

/** Returns the message of a failure with placeholders for its varying values. An exit code or a status stays. */
export function commonText(message: string): string {
  const error = errorOf(message.slice(0, maxCharacters));
  const head = outputHeadOf(error);
  const ofScript = scriptErrorLines(message).map((line) => line.slice(0, maxCharacters));
  const lines = ofScript.length > 0 ? ofScript : linesOf(error).slice(head === undefined ? 0 : 1, maxLines);
  return [head, ...lines.map(commonLine)].filter(Boolean).join('\n');
}

function commonLine(given: string): string {
  const line = given.replaceAll(/[ \t]+/g, ' ');
  const patterns = /\b[1-5]\d\d\b/.test(line) ? statusPatterns : [];
  const statuses = patterns.flatMap((pattern) => Array.from(line.matchAll(pattern), ([, code]) => code));
  const common = variablePatterns.reduce((text, [pattern, sign]) => text.replaceAll(pattern, sign), line);
  return [common, ...statuses].join(' ');
}
