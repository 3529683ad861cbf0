import { type Client, type ClientUnaryCall, Metadata } from '@grpc/grpc-js';
import { contract, methodNamed, rawContract } from './contract.ts';
import type { UnaryName } from './methods.ts';

/** A call of a unary method. If the request is bytes, so is the response, and neither is read. */
export interface UnaryCall {
  name: UnaryName;
  request: object;
  metadata?: Metadata | undefined;
  /** Whether the jobs in the request are bytes: see Raw. */
  hasRawJobs?: boolean;
  /** Cancels the call. */
  signal?: AbortSignal | undefined;
}

type Answer = (error: Error | null, response?: unknown) => void;

const passThrough = (bytes: object): Buffer => bytes as Buffer;

/**
 * Starts a call on any client of a connection, since the path names the service.
 *
 * @param deadline milliseconds since 1970 UTC
 */
export function startCall(
  client: Pick<Client, 'makeUnaryRequest'>,
  { name, request, metadata, hasRawJobs, signal }: UnaryCall,
  deadline: number,
  answer: Answer,
): ClientUnaryCall {
  const { path, requestSerialize, responseDeserialize } = methodNamed(name, hasRawJobs ? rawContract : contract);
  const [write, read] = Buffer.isBuffer(request) ? [passThrough, passThrough] : [requestSerialize, responseDeserialize];
  const headers = metadata?.clone() ?? new Metadata();
  return cancelledBy(signal, client.makeUnaryRequest(path, write, read, request, headers, { deadline }, answer));
}

/** Lets a signal cancel a call. */
export function cancelledBy(signal: AbortSignal | undefined, call: ClientUnaryCall): ClientUnaryCall {
  if (signal === undefined) return call;
  const cancel = (): void => call.cancel();
  if (signal.aborted) cancel();
  signal.addEventListener('abort', cancel, { once: true });
  return call.once('status', () => signal.removeEventListener('abort', cancel));
}

/** Waits for the answer of a call. Rejects with the error of gRPC. */
export function answerOf(start: (answer: Answer) => void): Promise<unknown> {
  return new Promise((resolve, reject) => start((error, response) => (error ? reject(error) : resolve(response))));
}
