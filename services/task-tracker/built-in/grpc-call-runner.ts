import type { Socket } from 'node:net';
import { type Client, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { formatAddress } from '../../../shared/config/address.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import type { GrpcCall__Output } from '../../../shared/grpc/generated/lts/v1/GrpcCall.ts';
import { openOutsideClient } from '../../../shared/grpc/outside-client.ts';
import { noSecrets, type Secrets } from '../../../shared/secrets/secrets-file.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { traceHeaders } from '../../../shared/trace/trace-context.ts';
import { DoNotRetry, Outcome } from '../run/outcome.ts';
import type { Runner, RunnerContext } from '../run/runner.ts';
import { timeoutOf, withTimeLimit } from './call-time.ts';
import { asCutResult, maxKeptCharacters } from './cut-result.ts';
import { cancelOn } from './grpc-reflection.ts';
import { readSchema } from './grpc-schema.ts';
import { maskedRunner } from './masked-runner.ts';
import type { Route, Routes } from '../../../shared/calls/routes.ts';
import { RunFailed } from './run-failed.ts';
import { requireSendable } from './sendable-headers.ts';
import type { Destination } from '../../../shared/calls/targets.ts';
import { timeValues } from './time-values.ts';
import { shardHeaders } from './shard-headers.ts';

/** Status codes for which a retry does not help. */
const permanentCodes = new Set<status>([
  status.INVALID_ARGUMENT,
  status.NOT_FOUND,
  status.ALREADY_EXISTS,
  status.PERMISSION_DENIED,
  status.FAILED_PRECONDITION,
  status.OUT_OF_RANGE,
  status.UNIMPLEMENTED,
  status.UNAUTHENTICATED,
]);
/** Prefix of the error with which grpc-js drops a response that is too large. */
const tooLargeMessage = /^Received message (?:that decompresses to a size )?larger than/;
const probeTimeoutMs = 1_000;
/** Content types of payloads that are sent without conversion. */
const protobufContentType = /^application\/(x-|vnd\.google\.)?protobuf\b/;

/** Makes the runner of jobs with a gRPC call. */
export function grpcCallRunner(routes: Routes, clock: Clock, known: Secrets = noSecrets): Runner {
  return maskedRunner(known, async (context, secrets) => {
    const { grpcCall: given } = context.job;
    if (!given) throw new DoNotRetry('the job has no grpc_call; its sender does not know the field');
    const { signal, log } = context;
    requireSendable({ grpc_call: given });
    const call = { ...given, metadata: secrets.fill('metadata', given.metadata) };
    const target = targetOf(call.address);
    const route = await withTimeLimit(
      { clock, signal, limitMs: timeoutOf.connect(call), what: `finding the address of ${target.host}` },
      () => routes.find(target),
    );
    secrets.requireTarget(route);
    const tunnels = new AbortController();
    const client = clientOf(route, call, routes, tunnels);
    const began = clock.monotonic();
    try {
      await waitForConnection(client, call, route, [signal, tunnels.signal], clock);
      const answer = await answerOf(client, call, context, clock);
      return answer.length > maxKeptCharacters
        ? asCutResult(answer.slice(0, maxKeptCharacters), secrets.mask, Buffer.byteLength(answer))
        : answer;
    } catch (error) {
      return outcomeOf(error);
    } finally {
      client.close();
      tunnels.abort();
      log.info(`${call.address} ${call.method}: ${Math.round(clock.monotonic() - began)} ms`);
    }
  });
}

function targetOf(address: string): Destination {
  const colon = address.lastIndexOf(':');
  return { host: address.slice(0, colon).replace(/^\[(.*)\]$/, '$1'), port: Number(address.slice(colon + 1)) };
}

/**
 * @param tunnels aborts the client's tunnels. A refusal by the proxy aborts it, so that the proxy is not asked
 * repeatedly
 */
function clientOf(route: Route, call: GrpcCall__Output, routes: Routes, tunnels: AbortController): Client {
  const { host, port, tls, proxy } = route;
  const tunnel = async (toProxy: Socket): Promise<Socket> => {
    try {
      const socket = await routes.open(route, tunnels.signal, toProxy);
      cancelOn(tunnels.signal, { cancel: () => socket.destroy() });
      return socket;
    } catch (error) {
      tunnels.abort(error);
      throw error;
    }
  };
  const plainText = call.plain_text;
  return openOutsideClient({ host, port, tls, plainText, peer: proxy ?? route, tunnel: proxy && tunnel });
}

/** Waits for a connection, through failed tries, until the connect timeout or a signal. Throws RunFailed with the cause. */
async function waitForConnection(
  client: Client,
  call: GrpcCall__Output,
  { proxy }: Route,
  signals: [run: AbortSignal, tunnels: AbortSignal],
  clock: Clock,
): Promise<void> {
  const [signal] = signals;
  const limitMs = timeoutOf.connect(call);
  const failure = await new Promise<Error | undefined>((resolve) => {
    client.waitForReady(clock.now() + limitMs, resolve);
    for (const each of signals) cancelOn(each, { cancel: () => resolve(undefined) });
  });
  for (const each of signals) each.throwIfAborted();
  if (failure === undefined) return;
  // Only a failed call reveals why there is no connection. This probe is harmless if it arrives.
  const probe = { metadata: new Metadata(), deadline: clock.now() + probeTimeoutMs, signal };
  const { code, details = '' } = await send(client, 'grpc.health.v1.Health/Check', Buffer.alloc(0), probe).then(
    (): Partial<ServiceError> => ({}),
    (error: ServiceError) => error,
  );
  if (code !== status.UNAVAILABLE) throw new RunFailed(`connecting to ${call.address} took longer than ${limitMs} ms`);
  const cause = details.replaceAll(/^.*?Last error: (?:Error: )?|\.? *Resolution note:.*$/gs, '').trim();
  // With TLS 1.3, a server refuses the client only after the handshake, and grpc-js then knows no cause.
  const isClosed = !call.plain_text && cause.startsWith('Failed to connect');
  const hint = isClosed ? '; the server may want a client certificate, see --connections' : '';
  const routeText = `${call.plain_text ? '' : ' with TLS'}${proxy ? ` through the proxy ${formatAddress(proxy)}` : ''}`;
  throw new RunFailed(`${call.address} cannot be reached${routeText}: ${cause}${hint}`);
}

async function answerOf(client: Client, call: GrpcCall__Output, context: RunnerContext, clock: Clock): Promise<string> {
  const { job, instanceId, trace, signal, log } = context;
  const deadline = clock.now() + timeoutOf.response(call);
  const ofJob = new Metadata();
  for (const [name, value] of Object.entries(call.metadata))
    ofJob.set(name, name.endsWith('-bin') ? Buffer.from(value, 'base64') : value);
  const schema = protobufContentType.test(job.contentType)
    ? undefined
    : await readSchema(call.method, { client, metadata: ofJob, deadline, signal });
  const request = (await schema?.toRequest(job.text())) ?? job.payload;
  const metadata = ofJob.clone();
  const ofRun = {
    'idempotency-key': instanceId,
    ...timeValues(context),
    ...shardHeaders(context.shard),
    ...traceHeaders(trace, call.metadata),
  };
  for (const [name, value] of Object.entries(ofRun)) if (!Object.hasOwn(call.metadata, name)) metadata.set(name, value);
  const response = await send(client, call.method, request, { metadata, deadline, signal });
  // The server has done its work, so a conversion error must not fail the attempt: a retry would repeat the call.
  const text = await schema?.toText(response).catch((error: unknown) => {
    log.warn(`the result is the response in base64, since it cannot be shown as JSON: ${messageOf(error)}`);
  });
  return text ?? response.toString('base64');
}

function send(
  client: Client,
  method: string,
  request: Buffer,
  { metadata, deadline, signal }: { metadata: Metadata; deadline: number; signal: AbortSignal },
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const same = (message: Buffer): Buffer => message;
    const sent = client.makeUnaryRequest(`/${method}`, same, same, request, metadata, { deadline }, (error, answer) =>
      error ? reject(error) : resolve(answer ?? Buffer.alloc(0)),
    );
    cancelOn(signal, sent);
  });
}

function outcomeOf(error: unknown): Outcome {
  const { code, details } = error as Partial<ServiceError>;
  if (code === undefined) throw error;
  const message = `${status[code]}: ${details ?? ''}`;
  if (code === status.RESOURCE_EXHAUSTED && tooLargeMessage.test(details ?? '')) return Outcome.failed(message);
  if (permanentCodes.has(code)) return Outcome.failed(message);
  throw new RunFailed(message);
}
