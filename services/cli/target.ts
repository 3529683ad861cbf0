import { Client, type ServiceError, status } from '@grpc/grpc-js';
import { type Address, formatAddress } from '../../shared/config/address.ts';
import { connectionText, tlsText } from '../../shared/errors/connection-text.ts';
import { fromGrpcError } from '../../shared/errors/grpc-status.ts';
import { LtsError, toLtsError } from '../../shared/errors/lts-error.ts';
import { httpAnswer } from '../../shared/errors/proxy-answer.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import type { SubmitResult__Output } from '../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { openClient } from '../../shared/grpc/channel.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../shared/grpc/methods.ts';
import { rejectedResult } from '../../shared/grpc/submit-refusal.ts';
import { answerOf, startCall } from '../../shared/grpc/unary-call.ts';
import { type Clock, systemClock } from '../../shared/time/clock.ts';

/** Maximum tries of one call that follow NOT_OWNER to the named owner. */
const maxHops = 3;
/** Maximum wait for a tracker that has just started, or takes over. */
const ownerTimeoutMs = 5_000;
const ownerPollMs = 100;

/** Whether the reason means that the tracker did nothing, because it does not serve the group, or not yet. */
const lacksOwner = (reason: string): boolean => reason === 'NOT_OWNER' || reason === 'LOADING';

/** Client for the target server. Sets deadlines, follows redirects to owners, and adds advice to errors. */
export class Target {
  /** Address that is called first, as host:port. */
  readonly address: string;
  readonly #timeoutMs: number;
  readonly access: string | undefined;
  /** Namespace of all calls. Empty means none. */
  readonly namespace: string;
  readonly #clock: Clock;
  readonly #open = new Map<string, Client>();

  /** @param access folder with certificates and token. Undefined means plain text */
  constructor(address: Address, timeoutMs: number, access?: string, namespace = '', clock: Clock = systemClock) {
    this.namespace = namespace;
    this.access = access;
    this.address = formatAddress(address);
    this.#timeoutMs = timeoutMs;
    this.#clock = clock;
  }

  /**
   * Calls an RPC. Follows NOT_OWNER, and waits briefly for a group without an owner. Rejects with an LtsError.
   *
   * @param own a client with other credentials, used for all tries
   */
  async call<Name extends UnaryName>(name: Name, request: RequestOf<Name>, own?: Client): Promise<ResponseOf<Name>> {
    if (this.namespace === '') return this.#callFrom(this.address, name, request, own);
    // Namespaces need the tables of all calls and fields, which take long to load.
    const { callInNamespace } = await import('../../shared/namespace/calls.ts');
    return callInNamespace(this.namespace, name, request, (full) => this.#callFrom(this.address, name, full, own));
  }

  /** Makes a call without the namespace. */
  callOutside<Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> {
    return this.#callFrom(this.address, name, request);
  }

  /** Submits a batch, and sends each job on to the owner of its group, as `call` does. */
  async submit(jobs: readonly Job[], address = this.address, tries = 0): Promise<SubmitResult__Output[]> {
    const groups = this.namespace === '' ? undefined : await import('../../shared/namespace/groups.ts');
    const request = { jobs: jobs.map((job) => groups?.jobInNamespace(this.namespace, job) ?? job) };
    const { results } = await this.#callFrom(address, 'JobService/SubmitJobs', request);
    if (tries * ownerPollMs >= Math.min(ownerTimeoutMs, this.#timeoutMs)) return results;
    const byOwner = new Map<string, number[]>();
    for (const [at, { reason, owner, may_be_stored: mayBeStored }] of results.entries())
      if (lacksOwner(reason) && !mayBeStored) byOwner.getOrInsert(owner, []).push(at);
    for (const [owner, places] of byOwner) {
      if (owner === '' || tries >= maxHops) await this.#clock.sleep(ownerPollMs);
      const left = places.map((at) => jobs[at] as Job);
      const again = await this.submit(left, owner || address, tries + 1).catch((error: unknown) =>
        // The other jobs of the batch have their answers already.
        left.map((job) => rejectedResult(job.instance_id ?? '', toLtsError(error), true)),
      );
      for (const [i, at] of places.entries()) results[at] = again[i] as SubmitResult__Output;
    }
    return results;
  }

  async #callFrom<Name extends UnaryName>(
    first: string,
    name: Name,
    request: RequestOf<Name>,
    own?: Client,
  ): Promise<ResponseOf<Name>> {
    const deadline = this.#clock.now() + this.#timeoutMs + ((request as { wait?: number }).wait ?? 0);
    const waitsUntil = this.#clock.now() + Math.min(ownerTimeoutMs, this.#timeoutMs / 2);
    for (let address = first, hop = 1; ;) {
      try {
        const client = own ?? this.#clientAt(address);
        return (await answerOf((answer) => startCall(client, { name, request }, deadline, answer))) as ResponseOf<Name>;
      } catch (error) {
        const known = withAdvice(error, address, this.#timeoutMs);
        if (!lacksOwner(known.reason) || known.mayBeStored) throw known;
        if (known.owner !== undefined && known.owner !== address && hop++ < maxHops) address = known.owner;
        else if (this.#clock.now() < waitsUntil) await this.#clock.sleep(ownerPollMs);
        else throw known;
      }
    }
  }

  close(): void {
    for (const client of this.#open.values()) client.close();
    this.#open.clear();
  }

  #clientAt(address: string): Client {
    return this.#open.getOrInsertComputed(address, () => openClient(Client, address, this.access));
  }
}

function withAdvice(error: unknown, address: string, timeoutMs: number): LtsError {
  const advice = 'let it pass the calls of LTS on, or name a gateway or JobTracker itself with --target';
  const proxied = hasReason(error) ? undefined : httpAnswer(error as Partial<ServiceError>, address, advice);
  if (proxied !== undefined) return proxied;
  const known = fromGrpcError(error);
  const code = (error as { code?: unknown }).code;
  if (code === status.UNAVAILABLE && known.reason === 'NO_TRACKER' && !hasReason(error)) {
    const why = tlsText(known.message);
    if (why !== undefined) return new LtsError('NO_TRACKER', `${address} cannot be called: ${why}`, { cause: error });
    return new LtsError(
      'NO_TRACKER',
      `nothing answers at ${address}: ${connectionText(known.message)}; start one with "lts standalone", or name another with --target`,
      { cause: error },
    );
  }
  if (code === status.DEADLINE_EXCEEDED && !hasReason(error)) {
    return new LtsError(
      'DEADLINE_PASSED',
      `${address} did not answer within ${timeoutMs} ms; the outcome is not known; see --timeout`,
      { cause: error },
    );
  }
  return known;
}

function hasReason(error: unknown): boolean {
  const metadata = (error as { metadata?: { get(key: string): unknown[] } }).metadata;
  return (metadata?.get('lts-reason').length ?? 0) > 0;
}
