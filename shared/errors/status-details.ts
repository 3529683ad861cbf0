/**
 * The standard details of an error. Their types have only the fields that LTS sends. They are not in proto/, where they
 * would clash with those of the callers' gRPC libraries.
 */
import type { Metadata } from '@grpc/grpc-js';
import protobuf from 'protobufjs';
import type { Root, Type } from 'protobufjs';

const detailsKey = 'grpc-status-details-bin';
const typePrefix = 'type.googleapis.com/google.rpc.';
const domain = 'light-task-scheduler';

const detailsProto = `syntax = "proto3"; package google.rpc;
  message ErrorInfo { string reason = 1; string domain = 2; }
  message BadRequest {
    message FieldViolation { string field = 1; string description = 2; }
    repeated .google.rpc.BadRequest.FieldViolation field_violations = 1;
  }`;
const envelopeProto = `message Detail { string url = 1; bytes value = 2; }
  message Envelope { int32 code = 1; string message = 2; repeated Detail details = 3; }`;

/** A wrong field of a request. */
export interface Violation {
  field: string;
  description: string;
}

/** Returns the types of the details, for reflection. */
export function detailTypes(): Root {
  return protobuf.parse(detailsProto, { keepCase: true }).root;
}

let types: Root | undefined;

function typeNamed(name: string): Type {
  types ??= protobuf.parse(detailsProto + envelopeProto, { keepCase: true }).root;
  return types.lookupType(name);
}

/** Adds the details to the trailers of a status. The helper of Python requires its code and message in them again. */
export function addDetails(
  { code, details: message, metadata }: { code: number; details: string; metadata: Metadata },
  reason: string,
  violation: Violation | undefined,
): void {
  const pack = (name: string, value: object): object => ({
    url: typePrefix + name,
    value: typeNamed(name).encode(value).finish(),
  });
  const details = [pack('ErrorInfo', { reason, domain })];
  if (violation) details.push(pack('BadRequest', { field_violations: [violation] }));
  metadata.set(detailsKey, Buffer.from(typeNamed('Envelope').encode({ code, message, details }).finish()));
}

/** Returns the wrong field that the trailers of a failed call name. */
export function violatedField(metadata: Metadata | undefined): string | undefined {
  const [bytes] = metadata?.get(detailsKey) ?? [];
  if (!Buffer.isBuffer(bytes)) return undefined;
  try {
    const { details } = typeNamed('Envelope').decode(bytes) as unknown as { details: { url: string; value: Buffer }[] };
    const found = details.find(({ url }) => url === `${typePrefix}BadRequest`);
    const request = found && (typeNamed('BadRequest').decode(found.value) as { field_violations?: Violation[] });
    return request?.field_violations?.[0]?.field;
  } catch {
    // Damaged details must not hide the error itself.
    return undefined;
  }
}
