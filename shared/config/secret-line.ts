import { readFileSync } from 'node:fs';
import { LtsError, messageOf } from '../errors/lts-error.ts';

/** Reads the only line of a file, without its line break. Throws CONFIG_INVALID, which never shows the content. */
export function readSecretLine(setting: string, file: string): string {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    throw new LtsError('CONFIG_INVALID', `${setting}: cannot read ${file}: ${messageOf(error)}`, { cause: error });
  }
  const line = /^\uFEFF?([^\r\n]{1,16384})[\r\n]*$/.exec(text)?.[1];
  if (line !== undefined && !line.includes('\0')) return line;
  throw new LtsError('CONFIG_INVALID', `${setting}: ${file} must have one line of 1 to 16,384 characters`);
}
