import {
  type Document,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseAllDocuments,
  type YAMLError,
} from 'yaml';
import { messageOf } from '../../../shared/errors/lts-error.js';
import { jobMessage } from '../../../shared/grpc/job-codec.js';
import { readText } from '../../../shared/text/read-text.js';
import { tooDeep } from '../job-from-record.js';
import { readInput } from '../read-input.js';
import { UsageError } from '../usage-error.js';
import { placeOfMistake } from './place-of-mistake.js';
import { YamlMistake, YamlValues } from './yaml-values.js';

/** One entry of a list in a file. */
export interface Entry {
  list: 'groups' | 'jobs';
  /** Such as nightly.yaml:12. */
  place: string;
  value: unknown;
  /** Where the mistake is that a message is about. */
  placeOf: (message: string) => string;
}

/** The entries of all documents of a file. Throws UsageError. */
export function entriesOf(path: string): Entry[] {
  const text = textOf(path);
  const lines = new LineCounter();
  const placeAt = (offset: number): string => `${path}:${Math.max(lines.linePos(offset).line, 1)}`;
  const placeOf = (node: unknown): string => placeAt((isNode(node) ? node.range?.[0] : 0) ?? 0);
  const values = new YamlValues();
  try {
    // YamlValues finds names that stand twice; the parser would compare each name with all others.
    const options = { lineCounter: lines, intAsBigInt: true, uniqueKeys: false, prettyErrors: false };
    return [...parseAllDocuments(text, options)].flatMap((document) => {
      const [error] = document.errors;
      if (error !== undefined) throw new UsageError(`${placeAt(error.pos[0])}: ${causeOf(error, text)}`);
      values.add(document);
      return entriesIn(document, values, placeOf);
    });
  } catch (error) {
    if (error instanceof YamlMistake) throw new UsageError(`${placeOf(error.node)}: ${error.message}`);
    if (error instanceof RangeError) throw new UsageError(`${placeAt(text.length - 1)}: the file ${tooDeep}`);
    throw error;
  }
}

function entriesIn({ contents }: Document, values: YamlValues, placeOf: (node: unknown) => string): Entry[] {
  if (isEmpty(contents)) return [];
  if (!isMap(contents))
    throw new UsageError(`${placeOf(contents)} has no list jobs: or groups:; that is how a file begins`);
  const seen = new Set<string>();
  return contents.items.flatMap(({ key, value }) => {
    const list = isScalar(key) ? (key.source ?? '') : '';
    // Anchors for what several entries share can stand there.
    if (list.startsWith('x-')) return [];
    if (list !== 'jobs' && list !== 'groups')
      throw new UsageError(`${placeOf(key)} has ${list.slice(0, 80)}:; a file has the lists jobs and groups`);
    if (seen.has(list)) throw new YamlMistake(key, `${list} is given twice; join the lists, or put --- between them`);
    seen.add(list);
    const items = values.resolve(value);
    if (isEmpty(items)) return [];
    if (!isSeq<Node>(items)) throw new YamlMistake(key, `${list} is no list`);
    return items.items.map((item): Entry => ({
      list,
      place: placeOf(item),
      // Of the fields of a group, only node_group is a text, as in a job.
      value: values.valueOf(item, jobMessage()),
      placeOf: (message) => placeOf(placeOfMistake(item, message)),
    }));
  });
}

const isEmpty = (node: unknown): boolean => node === null || (isScalar(node) && node.value === null);

/** The message of the parser, or plain words for the usual mistakes. */
function causeOf({ code, message, pos: [offset] }: YAMLError, text: string): string {
  if (code === 'RESOURCE_EXHAUSTION') return `the file ${tooDeep}`;
  const line = /.*/.exec(text.slice(text.lastIndexOf('\n', offset - 1) + 1))?.[0] ?? '';
  const [, value = '', mark] = /: +((@|\*(?![\w-]))[^#}]*)/.exec(line) ?? [];
  if (mark === undefined) return message.split('\n')[0] ?? '';
  return `a text that begins with ${mark} needs quotes: "${value
    .replace(/, +\w+:.*/, '')
    .trim()
    .slice(0, 80)}"`;
}

function textOf(path: string): string {
  try {
    return readText(readInput(path, 4, 'make several files of it, which can be applied together'));
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError(`cannot read ${path}: ${messageOf(error)}`);
  }
}
