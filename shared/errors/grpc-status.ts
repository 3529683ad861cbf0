import { randomUUID } from 'node:crypto';
import { Metadata, type ServiceError, status, type StatusObject } from '@grpc/grpc-js';
import { LtsError, messageOf, toLtsError } from './lts-error.ts';
import { httpAnswer } from './proxy-answer.ts';
import { type Reason, reasons } from './reasons.ts';
import { addDetails, violatedField } from './status-details.ts';
import type { ForceReason } from './force-advice.ts';

/** Trailing metadata with the stable reason. */
export const reasonKey = 'lts-reason';
/** Trailing metadata with the owner's host:port, with NOT_OWNER. */
export const ownerKey = 'lts-owner';
/** Trailing metadata of a submit whose outcome is unknown. */
export const mayBeStoredKey = 'lts-may-be-stored';
/** Trailing metadata with the id of a job whose outcome is unknown. */
const instanceIdKey = 'lts-instance-id';
/** Trailing metadata with the reasons for which a repair needs force, separated by spaces. */
const forceKey = 'lts-force-reasons';

/** Trailing metadata with the time to wait before the next try. gRPC clients that retry by themselves follow it. */
const waitKey = 'grpc-retry-pushback-ms';

/**
 * Converts an error to the status for the caller. Unknown errors go to `onUnknown`, and the caller gets only a
 * correlation id.
 *
 * @param pathOf returns the path of a wrong field in the request
 */
export function toGrpcStatus(
  error: unknown,
  onUnknown: (error: unknown, correlationId: string) => void,
  pathOf: (field: string) => string | undefined = (field) => field,
): StatusObject {
  const known = toLtsError(error);
  const metadata = new Metadata();
  metadata.set(reasonKey, known.reason);
  if (known.owner !== undefined && known.owner !== '') metadata.set(ownerKey, known.owner);
  if (known.retryAfterMs !== undefined) metadata.set(waitKey, String(known.retryAfterMs));
  if (known.mayBeStored) metadata.set(mayBeStoredKey, 'true');
  if (known.mayBeStored && known.instanceId !== undefined) metadata.set(instanceIdKey, known.instanceId);
  if (known.forceReasons) metadata.set(forceKey, known.forceReasons.join(' '));
  let details = known.message;
  if (known.reason === 'INTERNAL') {
    const correlationId = randomUUID();
    onUnknown(known.cause ?? known, correlationId);
    details = `internal error, correlation id ${correlationId}`;
  }
  const sent = { code: reasons[known.reason].code, details: fitted(details, maxMessageBytes), metadata };
  const field = known.field && pathOf(known.field);
  const violation = field
    ? { field: fitted(field, maxViolationBytes), description: fitted(details, maxViolationBytes) }
    : undefined;
  addDetails(sent, known.reason, violation);
  return sent;
}

/** Maximum size of the message, which the trailers have twice: escaped, and in base64. Java and Python accept 8 KiB of them. */
const maxMessageBytes = 1_024;
const maxViolationBytes = 256;

/** Truncates a text and replaces lone surrogates, which cannot be encoded. */
function fitted(text: string, maxBytes: number): string {
  const bytes = Buffer.allocUnsafe(maxBytes);
  const kept = bytes.toString('utf8', 0, bytes.write(text));
  return kept.length < text.length ? `${kept}…` : kept;
}

/** The LtsError behind a failed call; statuses without lts-reason get the nearest reason. */
export function fromGrpcError(error: unknown): LtsError {
  if (error instanceof LtsError) return error;
  const call = error as Partial<ServiceError>;
  if (typeof call?.code !== 'number') return new LtsError('INTERNAL', messageOf(error), { cause: error });
  const named = call.metadata?.get(reasonKey)[0]?.toString();
  const proxied =
    named === undefined ? httpAnswer(call, 'the called address', 'look at its settings and its log') : undefined;
  if (proxied !== undefined) return proxied;
  const reason = named !== undefined && named in reasons ? (named as Reason) : reasonOfCode(call.code, call.details);
  const owner = call.metadata?.get(ownerKey)[0]?.toString();
  const instanceId = call.metadata?.get(instanceIdKey)[0]?.toString();
  return new LtsError(reason, call.details ?? messageOf(error), {
    cause: error,
    forceReasons: call.metadata?.get(forceKey)[0]?.toString().split(' ') as ForceReason[] | undefined,
    field: violatedField(call.metadata),
    mayBeStored: (call.metadata?.get(mayBeStoredKey).length ?? 0) > 0,
    ...(instanceId === undefined ? {} : { instanceId }),
    ...(owner === undefined ? {} : { owner }),
  });
}

function reasonOfCode(code: status, details = ''): Reason {
  switch (code) {
    case status.INVALID_ARGUMENT:
    case status.OUT_OF_RANGE:
      return 'INVALID_ARGUMENT';
    case status.NOT_FOUND:
      return 'NOT_FOUND';
    case status.ALREADY_EXISTS:
      return 'INSTANCE_ID_CONFLICT';
    case status.RESOURCE_EXHAUSTED:
      // HTTP/2 has reset the call, as it does when it closes a connection on which very many calls have timed out.
      return details.startsWith('Bandwidth exhausted') ? 'NO_TRACKER' : 'TOO_MANY_CALLS';
    case status.UNAVAILABLE:
      return 'NO_TRACKER';
    case status.DEADLINE_EXCEEDED:
      return 'DEADLINE_PASSED';
    case status.CANCELLED:
      return 'CANCELLED';
    case status.UNIMPLEMENTED:
      return 'UNSUPPORTED';
    default:
      // A proxy resets the calls of a server that it has lost.
      return details.startsWith('Received RST_STREAM') ? 'NO_TRACKER' : 'INTERNAL';
  }
}
