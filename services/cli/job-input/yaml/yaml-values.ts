import type { Type } from 'protobufjs';
import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isPair,
  isScalar,
  isSeq,
  type Node,
  type Pair,
  type Scalar,
  visit,
  type YAMLMap,
} from 'yaml';
import { ExactNumber, isRounded } from '../../../../shared/text/exact-json.ts';
import { maxDepth, tooDeepMessage } from '../job-from-record.ts';

/** Maximum size of a file with its aliases expanded, in characters. */
const maxExpandedSize = 64 * 1024 * 1024;
/** Memory overhead of each value, in characters. */
const valueOverhead = 16;

/** An error at a YAML node. */
export class YamlNodeError extends Error {
  readonly node: unknown;

  constructor(node: unknown, message: string) {
    super(message);
    this.node = node;
  }
}

/** Expected type of a field: a message of the contract, a string, the JSON of a payload, or whatever YAML reads. */
export type Expected = Type | 'text' | 'json' | 'any';

/**
 * Converts the nodes of one file to values, by the types of their fields. In a string field, 007, 1.10 and true stay as
 * written, and numbers in payloads keep their digits. Resolves aliases and merges (<<).
 */
export class YamlValues {
  readonly #targets = new Map<Alias, Node>();
  #size = 0;

  /** Indexes the anchors of a document. Throws YamlNodeError. */
  add(document: Document): void {
    const anchors = new Map<string, Node>();
    visit(document, {
      Node: (_key, node) => {
        if (!isAlias(node)) {
          if (node.anchor) anchors.set(node.anchor, node);
          return;
        }
        const target = anchors.get(node.source);
        if (target === undefined)
          throw new YamlNodeError(
            node,
            `*${node.source} names no anchor &${node.source} above it; put a text that begins with * in quotes`,
          );
        this.#targets.set(node, target);
        return undefined;
      },
    });
  }

  /** Returns the target of an alias, or the node itself. */
  resolve(node: unknown): unknown {
    return isAlias(node) ? this.#targets.get(node) : node;
  }

  /** Converts a node to a value of the expected type. Throws YamlNodeError. */
  valueOf(given: unknown, expected: Expected, depth = 0): unknown {
    const node = this.resolve(given);
    this.#count(given, isScalar(node) ? (node.source?.length ?? 0) : 0, depth);
    if (isScalar(node)) return scalarOf(node, expected);
    if (isSeq(node)) return node.items.map((item) => this.valueOf(item, expected, depth + 1));
    // The items of !!omap and !!pairs are bare pairs.
    const pairs = isPair(node) ? [node] : isMap(node) ? node.items : undefined;
    if (pairs === undefined) return null;
    return Object.fromEntries(
      [...this.#membersOf(pairs, depth)].map(([name, value]) => [
        name,
        this.valueOf(value, expectedOf(expected, name), depth + 1),
      ]),
    );
  }

  /** Collects the members of a map. Own members override merged ones, and earlier merges override later ones. */
  #membersOf(pairs: readonly Pair[], depth: number): Map<string, unknown> {
    const members = new Map<string, unknown>();
    const own = new Set<string>();
    for (const { key: givenKey, value } of pairs) {
      const key = this.resolve(givenKey);
      if (!isScalar(key))
        throw new YamlNodeError(
          givenKey ?? value,
          'a name must be a text; put a value that begins with { or [ in quotes',
        );
      const name = key.source ?? '';
      this.#count(key, name.length, depth);
      if (name === '<<' && key.type === 'PLAIN') {
        for (const source of this.#mergedMaps(value, key))
          for (const [other, member] of this.#membersOf(source.items, depth + 1))
            if (!members.has(other)) members.set(other, member);
        continue;
      }
      if (own.has(name)) throw new YamlNodeError(key, `${name.slice(0, 80)} is given twice`);
      own.add(name);
      members.set(name, value);
    }
    return members;
  }

  #mergedMaps(value: unknown, key: Scalar): YAMLMap[] {
    const merged = this.resolve(value);
    return (isSeq(merged) ? merged.items : [merged]).map((item) => {
      const map = this.resolve(item);
      this.#count(key, 0, 0);
      if (!isMap(map)) throw new YamlNodeError(key, '<< takes fields, such as <<: *defaults');
      return map;
    });
  }

  #count(node: unknown, characters: number, depth: number): void {
    if (depth > maxDepth) throw new YamlNodeError(node, `the entry ${tooDeepMessage}, or an alias in its own anchor`);
    this.#size += valueOverhead + characters;
    if (this.#size > maxExpandedSize)
      throw new YamlNodeError(node, 'with its aliases written out, the file has more than 64 MiB');
  }
}

function expectedOf(around: Expected, name: string): Expected {
  if (typeof around === 'string') return around;
  if (name === 'payload_json') return 'json';
  // The name of an entry of the catalog stands beside the fields of its message.
  if (name === 'payload_text' || name === 'name') return 'text';
  const field = Object.hasOwn(around.fields, name) ? around.fields[name]?.resolve() : undefined;
  if (field?.resolvedType && 'fields' in field.resolvedType) return field.resolvedType;
  // Bytes do not count as a string, because 2026 and true would pass as base64.
  return field?.type === 'string' ? 'text' : 'any';
}

function scalarOf(scalar: Scalar, expected: Expected): unknown {
  const { value, source = '' } = scalar;
  if (value === null || typeof value === 'string') return value;
  const isNumber = typeof value === 'number' || typeof value === 'bigint';
  // A scalar in place of a message can only be the bare name of a step.
  if ((expected !== 'json' && expected !== 'any') || !(isNumber || typeof value === 'boolean')) return source;
  if (!isNumber) return value;
  if (expected === 'any') return Number(value);
  const digits = typeof value === 'bigint' ? String(value) : asJsonNumber(source);
  if (digits !== undefined && isRounded(digits)) return new ExactNumber(digits);
  if (!Number.isFinite(Number(value)))
    throw new YamlNodeError(scalar, `JSON has no number ${source}; put it in quotes`);
  return Number(value);
}

/** Converts a YAML number to JSON syntax. YAML also allows +1.5, .5, 5. and 01.5. */
function asJsonNumber(source: string): string | undefined {
  const [, sign, whole, fraction, exponent = ''] = /^(?:\+|(-))?(\d*)(?:\.(\d*))?([eE][+-]?\d+)?$/.exec(source) ?? [];
  if (whole === undefined) return undefined;
  return `${sign ?? ''}${whole.replace(/^0+/, '') || '0'}${fraction ? `.${fraction}` : ''}${exponent}`;
}
