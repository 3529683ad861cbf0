import { status } from '@grpc/grpc-js';

/** A request and its expected answer. */
export interface RequestCase {
  name: string;
  request: object;
  code: number;
  reason?: string;
  /** Text in the message, which names the field and its value. */
  says?: RegExp;
  /** Sent to the tracker alone, because a busy machine may need longer for it than a gateway waits. */
  isSlow?: boolean;
}

/** A unary RPC: its message type, a valid request, and requests that it must refuse. */
export interface RequestRpc {
  type: string;
  /** Makes a valid request. `id` is an existing instance. */
  valid: (id: string) => object;
  /** Code of the reply to it. Default OK. */
  code?: number;
  cases: RequestCase[];
  /** The job that `valid` needs. */
  needs?: object;
}

/** A request that is refused with a text that names the field and its value. */
export const refused = (name: string, request: object, says: RegExp, reason = 'INVALID_ARGUMENT'): RequestCase => ({
  name,
  request,
  code: status.INVALID_ARGUMENT,
  reason,
  says,
});

/** A request that is accepted. */
export const taken = (name: string, request: object): RequestCase => ({ name, request, code: status.OK });
