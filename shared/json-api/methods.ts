import type { DescMethod, JsonValue } from '@bufbuild/protobuf';
import { loadBufProtobuf } from '../on-demand.cjs';
import type { Clock } from '../time/clock.ts';
import { contractRegistry, readMessage } from './read-message.ts';

const { fromBinary, toBinary, toJson } = loadBufProtobuf();
const registry = contractRegistry();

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
