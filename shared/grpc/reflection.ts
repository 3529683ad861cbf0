import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { handleBidiStreamingCall, Server } from '@grpc/grpc-js';
import { ReflectionService } from '@grpc/reflection';
import type { PackageDefinition } from '@grpc/proto-loader';
import type protobuf from 'protobufjs';
import descriptorModule from 'protobufjs/ext/descriptor/index.js';
import { packageRoot } from '../package-root.ts';
import { detailTypes } from '../errors/status-details.ts';

/** The module's own typings do not name the two types that it exports at run time. */
const descriptor = descriptorModule as unknown as {
  FileDescriptorSet: protobuf.Type;
  FileDescriptorProto: protobuf.Type;
};

/** Reads the descriptors that buf built. Those of protobufjs have wrong names for map entries, which strict clients reject. */
function readDescriptors(): PackageDefinition {
  const files = ['lts.binpb', 'health.binpb'].flatMap((name) => {
    const set = descriptor.FileDescriptorSet.decode(
      readFileSync(join(packageRoot, 'dist/descriptors', name)),
    ) as unknown as { file: protobuf.Message[] };
    return set.file.map((file) => Buffer.from(descriptor.FileDescriptorProto.encode(file).finish()));
  });
  const details = detailTypes() as unknown as { toDescriptor(syntax: string): { file: protobuf.Message[] } };
  for (const file of details.toDescriptor('proto3').file)
    files.push(Buffer.from(descriptor.FileDescriptorProto.encode(file).finish()));
  return {
    all: { format: 'Protocol Buffer 3 DescriptorProto', type: {}, fileDescriptorProtos: files },
  } as unknown as PackageDefinition;
}

/** The definition and the implementation of one version of the reflection service. */
type Version = Parameters<Server['addService']>;

function reflect(definition: PackageDefinition, services: readonly string[]): Version[] {
  const versions: Version[] = [];
  new ReflectionService(definition, { services: [...services, 'grpc.health.v1.Health'] }).addToServer({
    addService: (...version) => void versions.push(version),
  });
  return versions;
}

/** Adds reflection for these services. The descriptors are indexed at the first call, since that would slow each start. */
export function addReflection(server: Pick<Server, 'addService'>, services: readonly string[]): void {
  let indexed: Version[] | undefined;
  for (const [at, [definition]] of reflect({}, []).entries()) {
    const ServerReflectionInfo: handleBidiStreamingCall<object, object> = (stream) => {
      indexed ??= reflect(readDescriptors(), services);
      const handle = indexed[at]?.[1]['ServerReflectionInfo'] as typeof ServerReflectionInfo;
      handle(stream);
    };
    server.addService(definition, { ServerReflectionInfo });
  }
}
