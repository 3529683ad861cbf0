import type { DescMethod, JsonValue } from '@bufbuild/protobuf';
import { loadBufProtobuf } from '../on-demand.cjs';
import type { Clock } from '../time/clock.ts';
import { contractRegistry, readMessage } from './read-message.ts';

/** A method with one request and one response, whose messages can be JSON. */
export interface UnaryMethod {
  /** Method path, such as /lts.v1.JobService/SubmitJob. */
  path: string;
  /** Converts JSON to the bytes of the request. Delays count by the clock. Throws INVALID_ARGUMENT. */
  encode(json: unknown, clock?: Clock): Buffer;
  /** Converts the bytes of the response to JSON with the names of the contract. */
  decode(bytes: Uint8Array): JsonValue;
}

let byPath: ReadonlyMap<string, UnaryMethod> | undefined;

/** Every unary method of the contract, by its path. They are read at the first use, since that would slow each start. */
export const unaryMethods: Pick<ReadonlyMap<string, UnaryMethod>, 'get' | 'has'> = {
  get: (path) => (byPath ??= readMethods()).get(path),
  has: (path) => unaryMethods.get(path) !== undefined,
};

function readMethods(): Map<string, UnaryMethod> {
  const methods = [...contractRegistry()].flatMap((type) => (type.kind === 'service' ? type.methods : []));
  return new Map(
    methods.filter((method) => method.methodKind === 'unary').map((method) => [pathOf(method), toUnary(method)]),
  );
}

function pathOf(method: DescMethod): string {
  return `/${method.parent.typeName}/${method.name}`;
}

function toUnary(method: DescMethod): UnaryMethod {
  const { fromBinary, toBinary, toJson } = loadBufProtobuf();
  const registry = contractRegistry();
  return {
    path: pathOf(method),
    encode: (json, clock) => Buffer.from(toBinary(method.input, readMessage(method.input, json, clock))),
    decode: (bytes) => toJson(method.output, fromBinary(method.output, bytes), { registry, useProtoFieldName: true }),
  };
}
