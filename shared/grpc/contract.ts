import { makeClientConstructor, type MethodDefinition, type ServiceDefinition } from '@grpc/grpc-js';
import protobuf from 'protobufjs';
import type { Type } from 'protobufjs';
import { LtsError } from '../errors/lts-error.ts';
import { refuseUnknown, unknownField } from '../job/unknown-field.ts';
import { type HotCodec, hotCodecs } from './codecs/hot-codecs.ts';
import { contractJson } from './generated/contract-json.ts';
import type { Contract, MethodName, ServiceName } from './methods.ts';

/** The same options as in deploy/generate.mjs, so that values have the generated types. */
const options: protobuf.IConversionOptions = { longs: Number, enums: String, defaults: true, oneofs: true };

/** The contract in the JSON form of protobufjs, as far as it is read here. */
interface Description {
  nested: { lts: { nested: { v1: { nested: Record<string, DescribedType | undefined> } } } };
}
type DescribedType = { fields?: Record<string, { type: string }>; methods?: object };

/** The messages and fields that carry a job as bytes. On the wire a message and bytes are the same. */
const jobFields = [
  ['SubmitJobRequest', 'job'],
  ['SubmitJobsRequest', 'jobs'],
  ['SubmitStreamRequest', 'jobs'],
  ['Task', 'job'],
] as const;

/** The contract as deploy/generate.mjs has parsed it, which loads faster than the proto files. */
const parse = (): Description => JSON.parse(contractJson) as Description;
const serviceNames = Object.entries(parse().nested.lts.nested.v1.nested).flatMap(([name, type]) =>
  type?.methods ? [name] : [],
);

function readTypes(jobs: 'decoded' | 'bytes'): protobuf.Namespace {
  const json = parse();
  for (const [message, field] of jobs === 'bytes' ? jobFields : []) {
    const definition = json.nested.lts.nested.v1.nested[message]?.fields?.[field];
    if (definition === undefined) throw new Error(`the contract has no ${message}.${field}`);
    definition.type = 'bytes';
  }
  return protobuf.Root.fromJSON(json as protobuf.INamespace).lookup('lts.v1') as protobuf.Namespace;
}

/** Returns a function that makes its value at the first call. */
function once<T>(make: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= make());
}

/** The marker that a handler gets in place of a request that cannot be decoded. Handlers refuse it. */
export const unreadable: unique symbol = Symbol('unreadable');
/** Throws INVALID_ARGUMENT for `unreadable`, and OLDER_TRACKER for a request or a frame that had an unknown field. */
export function requireReadable(request: unknown): void {
  refuseUnknown(unknownFields.get(request as object), 'request');
  if (request === unreadable)
    throw new LtsError(
      'INVALID_ARGUMENT',
      'the request is not a message of the type that the method expects; generate the client from proto/lts/v1',
    );
}

/** The marker for a stream frame that cannot be decoded. */
const unreadableFrame = { frame: 'unreadable' };

/**
 * Clients and service definitions, each made at its first use. @grpc/proto-loader would build all of them, and an unused
 * description of each type, which would slow the start of every command.
 *
 * @param hot quick codecs by the names of their messages
 */
function toContract(types: () => protobuf.Namespace, hot: typeof hotCodecs = {}): Contract {
  const services = serviceNames.map((name) => {
    const get = once(() => makeClientConstructor(definitionOf(types().lookupService(name), hot), name));
    return [name, { get, enumerable: true }];
  });
  return Object.defineProperties({}, Object.fromEntries(services)) as Contract;
}

function definitionOf(service: protobuf.Service, hot: typeof hotCodecs): ServiceDefinition {
  return Object.fromEntries(
    service.methodsArray.map((method) => {
      const { name, resolvedRequestType: request, resolvedResponseType: response } = method;
      if (request === null || response === null) throw new Error(`the contract lacks a type of ${method.fullName}`);
      const requestStream = method.requestStream === true;
      const definition: MethodDefinition<object, object> = {
        path: `/${service.fullName.slice(1)}/${name}`,
        originalName: `${name.charAt(0).toLowerCase()}${name.slice(1)}`,
        requestStream,
        responseStream: method.responseStream === true,
        requestSerialize: writerOf(request, hot[request.name]),
        requestDeserialize: readOrMarkUnreadable(requestReaderOf(request, hot[request.name]), requestStream),
        responseSerialize: writerOf(response, hot[response.name]),
        responseDeserialize: readerOf(response, hot[response.name]),
      };
      return [name, definition];
    }),
  );
}

function writerOf(type: protobuf.Type, hot: HotCodec | undefined): (value: object) => Buffer {
  return (value) => hot?.write(value) ?? (type.encode(type.fromObject(value)).finish() as Buffer);
}

function readerOf(type: protobuf.Type, hot: HotCodec | undefined): (bytes: Buffer) => object {
  return (bytes) => hot?.read(bytes) ?? type.toObject(type.decode(bytes), options);
}

/** The first unknown field of the requests that had one; see `unknownField`. */
const unknownFields = new WeakMap<object, string>();
const sentBytes = new WeakMap<object, Buffer>();

/** The bytes from which a request with a job was decoded. */
export function bytesOfRequest(request: object): Buffer | undefined {
  return sentBytes.get(request);
}

function requestReaderOf(type: protobuf.Type, hot: HotCodec | undefined): (bytes: Buffer) => object {
  const hasJob = type.fieldsArray.some(({ resolvedType }) => resolvedType?.name === 'Job');
  const read = readerOf(type, undefined);
  return (bytes) => {
    // A quick codec reads only messages whose fields it knows.
    const plain = hot?.read(bytes);
    if (plain !== undefined) return plain;
    const [unknown, request] = [unknownField(bytes, type), read(bytes)];
    if (unknown !== undefined) unknownFields.set(request, unknown);
    if (hasJob) sentBytes.set(request, bytes);
    return request;
  };
}

/**
 * Wraps a decoder so that unreadable bytes reach the handler. The library would answer them with INTERNAL and no
 * reason.
 */
function readOrMarkUnreadable(read: (bytes: Buffer) => object, isStream: boolean): (bytes: Buffer) => object {
  return (bytes) => {
    try {
      return read(bytes);
    } catch {
      return isStream ? unreadableFrame : (unreadable as unknown as object);
    }
  };
}

const decodedTypes = once(() => readTypes('decoded'));

/** Clients and service definitions of the contract. */
export const contract: Contract = toContract(decodedTypes);

const methods = once(
  () =>
    new Map(
      Object.values(contract as unknown as Record<string, { service: ServiceDefinition }>).flatMap(({ service }) =>
        Object.values(service).map((method) => [method.path, method as MethodDefinition<object, object>] as const),
      ),
    ),
);

/** Returns a method of the contract by its path, such as /lts.v1.JobService/SubmitJob. */
export function methodAt(path: string): MethodDefinition<object, object> | undefined {
  return methods().get(path);
}

/** Returns a method of the contract. */
export function methodNamed(name: MethodName, from = contract): MethodDefinition<object, object> {
  const [service, method] = name.split('/') as [ServiceName, string];
  return from[service].service[method] as MethodDefinition<object, object>;
}

/** The types of the messages of a method. Programs read these declarations, also without `esModuleInterop`. */
export function typesOf(name: MethodName): { request: Type; response: Type } {
  const [service = '', method = ''] = name.split('/');
  const found = (decodedTypes().nested?.[service] as protobuf.Service | undefined)?.methods[method];
  return {
    request: found?.resolvedRequestType as protobuf.Type,
    response: found?.resolvedResponseType as protobuf.Type,
  };
}

const rawTypes = once(() => readTypes('bytes'));

/** The contract in which jobs are bytes (see Raw), so that forwarding a job does not decode it. Same wire format. */
export const rawContract: Contract = toContract(rawTypes, hotCodecs);

/** The services in which jobs are bytes, with codecs by protobufjs alone. For tests of the quick ones. */
export const slowRawContract = (): Contract => toContract(rawTypes);

/** A generated message type in which the job is its bytes. */
export type Raw<T> = { [K in keyof T]: K extends 'job' ? Buffer : K extends 'jobs' ? Buffer[] : T[K] };
