import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  createFileRegistry,
  type DescMessage,
  type DescMethod,
  fromBinary,
  fromJson,
  type JsonValue,
  type Message,
  toBinary,
  toJson,
} from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { LtsError, messageOf } from '../errors/lts-error.js';
import { packageRoot } from '../package-root.js';
import { type Clock, systemClock } from '../time/clock.js';
import { canonicalJson } from './canonical-json.js';

/**
 * Maximum nesting of a request; real ones have at most 5 levels. Deeper JSON is refused first, because decoding is
 * recursive.
 */
const maxRequestDepth = 32;

const registry = createFileRegistry(
  fromBinary(FileDescriptorSetSchema, readFileSync(join(packageRoot, 'dist/descriptors/lts.binpb'))),
);

/** A method with one request and one response, whose messages can be JSON. */
export interface UnaryMethod {
  /** Method path, such as /lts.v1.JobService/SubmitJob. */
  path: string;
  /** Converts JSON to the bytes of the request. Delays count by the clock. Throws INVALID_ARGUMENT. */
  encode(json: unknown, clock?: Clock): Buffer;
  /** Converts the bytes of the response to JSON with the names of the contract. */
  decode(bytes: Uint8Array): JsonValue;
}

/** Every unary method of the contract, by its path. */
export const unaryMethods: ReadonlyMap<string, UnaryMethod> = new Map(
  [...registry].flatMap((type) =>
    type.kind === 'service'
      ? type.methods
          .filter((method) => method.methodKind === 'unary')
          .map((method) => [pathOf(method), toUnary(method)])
      : [],
  ),
);

const submitJobRequest = registry.getMessage('lts.v1.SubmitJobRequest') as DescMessage;
const jobMessage = registry.getMessage('lts.v1.Job') as DescMessage;

/** Converts the JSON of a job to its bytes, as in a request of SubmitJob. Throws INVALID_ARGUMENT. */
export function encodeJsonJob(json: object): Buffer {
  const { job } = readMessage(submitJobRequest, { job: json }) as Message & { job: Message };
  return Buffer.from(toBinary(jobMessage, job));
}

function pathOf(method: DescMethod): string {
  return `/${method.parent.typeName}/${method.name}`;
}

function toUnary(method: DescMethod): UnaryMethod {
  return {
    path: pathOf(method),
    encode: (json, clock) => Buffer.from(toBinary(method.input, readMessage(method.input, json, clock))),
    decode: (bytes) => toJson(method.output, fromBinary(method.output, bytes), { registry, useProtoFieldName: true }),
  };
}

function readMessage(type: DescMessage, json: unknown, clock: Clock = systemClock): Message {
  if (!isWithinDepth(json, maxRequestDepth)) throw new LtsError('INVALID_ARGUMENT', 'the request is nested too deeply');
  const canonical = canonicalJson(type, json, clock);
  try {
    return fromJson(type, canonical as JsonValue, { registry });
  } catch (error) {
    throw new LtsError('INVALID_ARGUMENT', `the request is not valid: ${messageOf(error)}`, { cause: error });
  }
}

function isWithinDepth(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return true;
  return levels > 0 && Object.values(value).every((inner) => isWithinDepth(inner, levels - 1));
}
