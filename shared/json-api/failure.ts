import { status } from '@grpc/grpc-js';
import type { ContentfulStatusCode } from 'hono/utils/http-status';
import { toLtsError } from '../errors/lts-error.ts';
import { type Reason, reasons } from '../errors/reasons.ts';

/** An error as the Connect protocol sends it in JSON, with the reason of the contract beside its code. */
export interface Failure {
  /** gRPC status in lower case, such as not_found. */
  code: string;
  /** Stable reason, as in lts-reason. */
  reason: Reason;
  message: string;
  /** NOT_OWNER: host:port of the owner. */
  owner?: string;
  /** NOT_CHANGEABLE: the reasons for which a repair needs force. */
  force_reasons?: readonly string[];
}

/** HTTP status for each code, as the Connect protocol defines it. */
const httpStatus: Readonly<Record<status, ContentfulStatusCode>> = {
  [status.OK]: 200,
  [status.CANCELLED]: 499 as ContentfulStatusCode,
  [status.UNKNOWN]: 500,
  [status.INVALID_ARGUMENT]: 400,
  [status.DEADLINE_EXCEEDED]: 504,
  [status.NOT_FOUND]: 404,
  [status.ALREADY_EXISTS]: 409,
  [status.PERMISSION_DENIED]: 403,
  [status.RESOURCE_EXHAUSTED]: 429,
  [status.FAILED_PRECONDITION]: 400,
  [status.ABORTED]: 409,
  [status.OUT_OF_RANGE]: 400,
  [status.UNIMPLEMENTED]: 501,
  [status.INTERNAL]: 500,
  [status.UNAVAILABLE]: 503,
  [status.DATA_LOSS]: 500,
  [status.UNAUTHENTICATED]: 401,
};

/** Converts an error to the HTTP status and body of the answer. */
export function toFailure(error: unknown): { failure: Failure; http: ContentfulStatusCode } {
  const { reason, message, owner, forceReasons } = toLtsError(error);
  const { code } = reasons[reason];
  // The only name that Connect spells differently.
  const name = code === status.CANCELLED ? 'canceled' : status[code].toLowerCase();
  return {
    failure: {
      code: name,
      reason,
      message,
      ...(owner === undefined || owner === '' ? {} : { owner }),
      ...(forceReasons && { force_reasons: forceReasons }),
    },
    http: httpStatus[code],
  };
}
