/* Converts JSON to messages of the contract. It loads its library at the first use, because most clients never need it. */
import type { DescMessage, FileRegistry, JsonValue, Message } from '@bufbuild/protobuf';
import { LtsError, messageOf } from '../errors/lts-error.ts';
import { descriptorsBase64 } from '../grpc/generated/descriptors.ts';
import { loadBufProtobuf, loadBufTypes } from '../on-demand.cjs';
import { type Clock, systemClock } from '../time/clock.ts';
import { canonicalJson } from './canonical-json.ts';

/**
 * Maximum nesting of a request; real ones have at most 5 levels. Deeper JSON is refused first, because decoding is
 * recursive.
 */
const maxRequestDepth = 32;

let cachedRegistry: FileRegistry | undefined;

/** Returns the types and services of the contract. */
export function contractRegistry(): FileRegistry {
  const { createFileRegistry, fromBinary } = loadBufProtobuf();
  return (cachedRegistry ??= createFileRegistry(
    fromBinary(loadBufTypes().FileDescriptorSetSchema, Buffer.from(descriptorsBase64, 'base64')),
  ));
}

/** Converts the JSON of a job to its bytes, as in a request of SubmitJob. Throws INVALID_ARGUMENT. */
export function encodeJsonJob(json: object): Buffer {
  const typeOf = (name: string): DescMessage => contractRegistry().getMessage(`lts.v1.${name}`) as DescMessage;
  const { job } = readMessage(typeOf('SubmitJobRequest'), { job: json }) as Message & { job: Message };
  return Buffer.from(loadBufProtobuf().toBinary(typeOf('Job'), job));
}

/** Delays count by the clock. Throws INVALID_ARGUMENT. */
export function readMessage(type: DescMessage, json: unknown, clock: Clock = systemClock): Message {
  if (!isWithinDepth(json, maxRequestDepth)) throw new LtsError('INVALID_ARGUMENT', 'the request is nested too deeply');
  const canonical = canonicalJson(type, json, clock);
  try {
    return loadBufProtobuf().fromJson(type, canonical as JsonValue, { registry: contractRegistry() });
  } catch (error) {
    throw new LtsError('INVALID_ARGUMENT', `the request is not valid: ${messageOf(error)}`, { cause: error });
  }
}

function isWithinDepth(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return true;
  return levels > 0 && Object.values(value).every((inner) => isWithinDepth(inner, levels - 1));
}
