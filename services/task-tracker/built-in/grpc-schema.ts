import { fromBinary, fromJson, type JsonValue, type Registry, toBinary, toJson } from '@bufbuild/protobuf';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { isRounded, parseExactly } from '../../../shared/text/exact-json.ts';
import { DoNotRetry } from '../run/outcome.ts';
import { type ReflectionDeps, ServerTypes } from './grpc-reflection.ts';

/** Maximum number of types in fields of type Any for which the server is asked in one call. */
const maxAskedTypes = 32;

/**
 * Whether a number is past 2^53, where an int64 would get the value of the nearest double. That differs also from digits
 * with which the double is printed: 2064875200729235500 would be sent as …5456.
 */
function isLargeInteger(literal: string): boolean {
  return Math.abs(Number(literal)) > Number.MAX_SAFE_INTEGER && (/^-?\d+$/.test(literal) || isRounded(literal));
}

/** Converts between JSON and the messages of one method. */
export interface MethodSchema {
  /** Encodes a request. Rejects with DoNotRetry if the JSON is not a valid one. */
  toRequest(json: string): Promise<Buffer>;
  toText(response: Buffer): Promise<string>;
}

/** Asks the server for the messages of a method, by its reflection. `method` is package.Service/Method. */
export async function readSchema(method: string, deps: ReflectionDeps): Promise<MethodSchema> {
  const [service = '', name = ''] = method.split('/');
  const types = new ServerTypes(deps);
  let known = await types.load(service);
  const declared = known.getService(service);
  if (declared === undefined) throw new DoNotRetry(`the server knows no service ${service}`);
  const found = declared.methods.find((each) => each.name === name);
  if (found === undefined) throw new DoNotRetry(`service ${service} has no method ${name}`);
  if (found.methodKind !== 'unary')
    throw new DoNotRetry(`${method} is a stream; only methods with one answer can be called`);
  const { input, output } = found;
  const asked = new Set<string>();

  /**
   * Converts with all needed types. An Any can hold a type that the service's file does not import, so each missing one
   * is fetched from the server.
   */
  async function withTypes<T>(convert: (registry: Registry) => T): Promise<T> {
    for (;;) {
      let missed = '';
      const getMessage: Registry['getMessage'] = (typeName) => {
        const message = known.getMessage(typeName);
        if (message === undefined) missed = typeName;
        return message;
      };
      try {
        return convert(Object.assign(Object.create(known) as Registry, { getMessage }));
      } catch (error) {
        if (missed === '' || asked.has(missed) || asked.size === maxAskedTypes) throw error;
        asked.add(missed);
        known = await types.load(missed);
      }
    }
  }

  return {
    toRequest: (json) =>
      withTypes((registry) => {
        try {
          // The JSON of protobuf takes any number as a string, which keeps the digits of an int64.
          const request = fromJson(input, parseExactly(json || '{}', String, isLargeInteger) as JsonValue, {
            registry,
          });
          return Buffer.from(toBinary(input, request));
        } catch (error) {
          throw new DoNotRetry(`the payload is not a ${input.typeName} as JSON: ${messageOf(error)}`);
        }
      }),
    toText: (response) =>
      withTypes((registry) => JSON.stringify(toJson(output, fromBinary(output, response), { registry }))),
  };
}
