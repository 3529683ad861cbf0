import { statSync } from 'node:fs';
import type { z } from 'zod';
import { LtsError, messageOf } from '../errors/lts-error.ts';
import { readAtMost } from '../text/read-at-most.ts';
import { readText } from '../text/read-text.ts';
import { formatSize } from './kinds.ts';
import { parseYaml, YamlRefusal } from './parse-yaml.ts';

const maxFileBytes = 1024 * 1024;

/**
 * Reads the single document of a YAML or JSON file, both with parsed values and with the values as typed. Both are
 * undefined for an empty file. Throws an Error that names the file.
 */
export function readYamlFile(file: string): { values: unknown; typed: unknown } {
  try {
    const text = readText(readBounded(file, maxFileBytes));
    return { values: parseDocument(text, 'core'), typed: parseDocument(text, 'failsafe') };
  } catch (error) {
    const line = error instanceof YamlRefusal ? `line ${error.line}: ` : '';
    const cause = messageOf(error).replace(
      /^Excessive alias count.*/,
      'its aliases repeat a value more than 100 times',
    );
    throw new Error(`${file} cannot be read: ${line}${cause}`, { cause: error });
  }
}

/** Reads the file that a setting names. Throws CONFIG_INVALID with all problems, which name places and show no values. */
export function readConfigFile<T>(setting: string, file: string, schema: z.ZodType<T>): T {
  let typed: unknown;
  try {
    ({ typed } = readYamlFile(file));
  } catch (error) {
    throw new LtsError('CONFIG_INVALID', `${setting}: ${messageOf(error)}`);
  }
  const result = schema.safeParse(typed);
  if (result.success) return result.data;
  const problems = result.error.issues.slice(0, 20).map(({ path, message }) => {
    const place = path.map((step) => (typeof step === 'number' ? `entry ${step + 1}` : String(step)));
    return `${setting}: ${[file, ...place].join(', ')}: ${message}`;
  });
  throw new LtsError('CONFIG_INVALID', problems.join('\n'));
}

/** The text of a file that is read again for each attempt. A pipe is refused, since it would block the worker. */
export function readRegularFile(file: string, maxBytes: number = maxFileBytes): string {
  if (!statSync(file).isFile()) throw new Error(`${file} is no regular file`);
  return readText(readBounded(file, maxBytes));
}

/** Removes the final line break that editors and `echo` add, which is not part of the value. */
export const withoutFinalNewline = (text: string): string => text.replace(/\r?\n$/, '');

function readBounded(file: string, maxBytes: number): Buffer {
  const bytes = readAtMost(file, maxBytes);
  if (bytes === undefined) throw new Error(`it has more than ${formatSize(maxBytes).replace(/\d+/, '$& ')}`);
  return bytes;
}

/** Parses the only document. Empty ones, as after a final ---, are ignored. */
function parseDocument(text: string, schema: 'core' | 'failsafe'): unknown {
  const { documents } = parseYaml(text, { maxTokens: 10_000, maxDepth: 20 }, { schema });
  const contents = documents.map((document): unknown => document.toJS()).filter((each) => each !== null && each !== '');
  if (contents.length > 1) throw new Error('it has several documents; remove the lines with ---');
  return contents[0];
}
