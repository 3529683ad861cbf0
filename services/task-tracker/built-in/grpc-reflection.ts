import { create, createFileRegistry, fromBinary, type Registry } from '@bufbuild/protobuf';
import {
  type DescriptorProto,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
} from '@bufbuild/protobuf/wkt';
import { type Client, type Metadata, status } from '@grpc/grpc-js';
import protobuf from 'protobufjs';
import { DoNotRetry } from '../run/outcome.ts';

/** The parts of grpc.reflection.v1 that are needed. v1alpha is the same on the wire. */
const { root } = protobuf.parse(
  `syntax = "proto3";
   message Question { string file_by_filename = 3; string file_containing_symbol = 4; }
   message Answer { Files file_descriptor_response = 4; Problem error_response = 7; }
   message Files { repeated bytes file_descriptor_proto = 1; }
   message Problem { int32 error_code = 1; string error_message = 2; }`,
  { keepCase: true },
);
const question = root.lookupType('Question');
const answer = root.lookupType('Answer');

interface Answer {
  file_descriptor_response?: { file_descriptor_proto: Uint8Array[] };
  error_response?: { error_message: string };
}

export interface ReflectionDeps {
  client: Client;
  /** Metadata of the job. Servers that want a token want it for their reflection, too. */
  metadata: Metadata;
  /** Deadline as wall time. */
  deadline: number;
  signal: AbortSignal;
}

/** Cancels a call when the run is asked to stop. */
export function cancelOn(signal: AbortSignal, call: { cancel(): void }): void {
  signal.addEventListener('abort', () => call.cancel(), { once: true });
  if (signal.aborted) call.cancel();
}

/** The types that a server has described by its reflection. */
export class ServerTypes {
  readonly #deps: ReflectionDeps;
  readonly #files = new Map<string, FileDescriptorProto>();

  constructor(deps: ReflectionDeps) {
    this.#deps = deps;
  }

  /** Fetches the file that declares a service or message, and its imports. Returns all types known so far. */
  async load(symbol: string): Promise<Registry> {
    const files = this.#files;
    this.#add(await ask(this.#deps, { file_containing_symbol: symbol }));
    for (const { dependency } of files.values())
      for (const name of dependency) if (!files.has(name)) this.#add(await ask(this.#deps, { file_by_filename: name }));
    return createFileRegistry(create(FileDescriptorSetSchema, { file: sortByImports(files) }));
  }

  #add(descriptors: readonly Uint8Array[]): void {
    for (const bytes of descriptors) {
      const file = fromBinary(FileDescriptorProtoSchema, bytes);
      file.messageType.forEach(addJsonNames);
      this.#files.set(file.name, file);
    }
  }
}

/** Adds missing JSON names. Python, Java and C++ omit the name of a field if it is protoc's default, lowerCamelCase. */
function addJsonNames({ field: fields, nestedType }: DescriptorProto): void {
  for (const field of fields)
    field.jsonName ||= field.name.replaceAll(/_+(.?)/g, (_all, letter: string) => letter.toUpperCase());
  nestedType.forEach(addJsonNames);
}

/** Sorts files after their imports, as a registry requires. */
function sortByImports(files: ReadonlyMap<string, FileDescriptorProto>): FileDescriptorProto[] {
  const ordered = new Set<FileDescriptorProto>();
  const begun = new Set<string>();
  const add = (name: string): void => {
    const file = files.get(name);
    if (file === undefined || begun.has(name)) return;
    begun.add(name);
    file.dependency.forEach(add);
    ordered.add(file);
  };
  for (const name of files.keys()) add(name);
  return [...ordered];
}

async function ask(deps: ReflectionDeps, asked: object): Promise<Uint8Array[]> {
  const bytes = Buffer.from(question.encode(question.fromObject(asked)).finish());
  const received = (await askReflection(deps, 'v1', bytes)) ?? (await askReflection(deps, 'v1alpha', bytes));
  if (received === undefined)
    throw new DoNotRetry(
      'the server has no reflection, so JSON cannot be converted; send the encoded request as payload, with the content type application/protobuf',
    );
  const { file_descriptor_response: files, error_response: error } = answer.toObject(answer.decode(received)) as Answer;
  if (files === undefined)
    throw new DoNotRetry(`the server does not know it: ${error?.error_message ?? JSON.stringify(asked)}`);
  return files.file_descriptor_proto;
}

/** Sends one request to one version of the service. Returns undefined if the server lacks that version. */
function askReflection(
  { client, metadata, deadline, signal }: ReflectionDeps,
  version: string,
  bytes: Buffer,
): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
    const same = (message: Buffer): Buffer => message;
    const call = client.makeBidiStreamRequest(path, same, same, metadata, { deadline });
    cancelOn(signal, call);
    call.on('data', (message: Buffer) => {
      resolve(message);
      call.end();
    });
    call.on('error', (error: Error & { code?: status }) => {
      if (error.code === status.UNIMPLEMENTED) resolve(undefined);
      else reject(error);
    });
    call.on('end', () => resolve(undefined));
    call.write(bytes);
  });
}
