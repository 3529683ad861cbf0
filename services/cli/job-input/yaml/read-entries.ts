import { type Document, isMap, isNode, isScalar, isSeq, type Node } from 'yaml';
import { messageOfKind } from '../../../../shared/catalog/entries.ts';
import { catalogKinds } from '../../../../shared/catalog/kinds.ts';
import { parseYaml, YamlRefusal } from '../../../../shared/config/parse-yaml.ts';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { jobMessage } from '../../../../shared/grpc/codecs/job-codec.ts';
import { readText } from '../../../../shared/text/read-text.ts';
import { maxDepth } from '../job-from-record.ts';
import { readInput } from '../../options/read-input.ts';
import { UsageError } from '../../usage-error.ts';
import { locateError } from './locate-error.ts';
import { YamlNodeError, YamlValues } from './yaml-values.ts';

/** Maximum size of a file. */
export const maxDefinitionsMiB = 4;

/** One entry of a list in a file. */
export interface Entry {
  /** groups, jobs, or the list of a kind of the catalog. */
  list: string;
  /** Location, such as nightly.yaml:12. */
  place: string;
  value: unknown;
  /** Returns the exact location that an error message refers to. */
  placeOf: (message: string) => string;
}

/** Reads the entries of all documents of a file. Throws UsageError. */
export function entriesOf(path: string): Entry[] {
  const { documents, lineAt } = documentsOf(path);
  const placeOf = (node: unknown): string => `${path}:${lineAt((isNode(node) ? node.range?.[0] : 0) ?? 0)}`;
  const values = new YamlValues();
  try {
    return documents.flatMap((document) => {
      values.add(document);
      return entriesIn(document, values, placeOf);
    });
  } catch (error) {
    throw error instanceof YamlNodeError ? new UsageError(`${placeOf(error.node)}: ${error.message}`) : error;
  }
}

function entriesIn({ contents }: Document, values: YamlValues, placeOf: (node: unknown) => string): Entry[] {
  if (isEmpty(contents)) return [];
  if (!isMap(contents))
    throw new UsageError(`${placeOf(contents)} has no list jobs: or groups:; that is how a file begins`);
  const seen = new Set<string>();
  return contents.items.flatMap(({ key, value }) => {
    const list = isScalar(key) ? (key.source ?? '') : '';
    // Keys with x- hold anchors that several entries share.
    if (list.startsWith('x-')) return [];
    const kind = catalogKinds.find((each) => each.list === list);
    if (list !== 'jobs' && list !== 'groups' && kind === undefined) {
      const others = catalogKinds.map((each) => each.list).join(', ');
      throw new UsageError(
        `${placeOf(key)} has ${list.slice(0, 80)}:; a file has the lists jobs and groups, and ${others}`,
      );
    }
    if (seen.has(list)) throw new YamlNodeError(key, `${list} is given twice; join the lists, or put --- between them`);
    seen.add(list);
    const items = values.resolve(value);
    if (isEmpty(items)) return [];
    if (!isSeq<Node>(items)) throw new YamlNodeError(key, `${list} is no list`);
    return items.items.map((item): Entry => ({
      list,
      place: placeOf(item),
      // The job's schema fits groups too: their only string field is node_group.
      value: values.valueOf(item, kind === undefined ? jobMessage() : messageOfKind(kind)),
      placeOf: (message) => placeOf(locateError(item, message)),
    }));
  });
}

const isEmpty = (node: unknown): boolean => node === null || (isScalar(node) && node.value === null);

function documentsOf(path: string): ReturnType<typeof parseYaml> {
  const bytes = readInput(path, maxDefinitionsMiB, 'make several files of it, which can be applied together');
  try {
    // YamlValues detects duplicate keys. The parser's own check takes quadratic time.
    return parseYaml(readText(bytes), { maxTokens: 1_000_000, maxDepth }, { intAsBigInt: true, uniqueKeys: false });
  } catch (error) {
    throw new UsageError(
      error instanceof YamlRefusal
        ? `${path}:${error.line}: ${error.message}`
        : `cannot read ${path}: ${messageOf(error)}`,
    );
  }
}
