import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import type { JournalSave } from '../../../shared/grpc/generated/lts/v1/JournalSave.ts';
import { isInProcess } from '../../../shared/grpc/in-process.ts';
import { type Reason, reasons } from '../../../shared/errors/reasons.ts';
import type { Raw } from '../../../shared/grpc/contract.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import type { UnaryCall } from '../../../shared/grpc/unary-call.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { withSpareTries } from './spare-tries.ts';
import { StepNews } from './step-news.ts';
import { Semaphore } from '../../../shared/semaphore.ts';

const callTimeoutMs = 30_000;
/**
 * Maximum concurrent reads of one worker. Thousands of runs can wait for parts. If all of them asked together, as they
 * do after a takeover, their reads would time out at the store and be repeated forever.
 */
const maxReads = 4;

/**
 * Status codes of transient failures: UNAVAILABLE, RESOURCE_EXHAUSTED, ABORTED, DEADLINE_EXCEEDED, and CANCELLED from a
 * server that stops.
 */
const transientCodes: ReadonlySet<number> = new Set([
  reasons.NOT_OWNER.code,
  reasons.TOO_MANY_CALLS.code,
  reasons.STALE_EPOCH.code,
  reasons.DEADLINE_PASSED.code,
  reasons.CANCELLED.code,
]);

/** Whether the same call may succeed in a moment. */
export function isTransient(reason: string): boolean {
  return reason in reasons && transientCodes.has(reasons[reason as Reason].code);
}

/** A request in which submitted jobs are their bytes. */
export type OwnerRequest<Name extends UnaryName> = Name extends 'JobService/SubmitJobs'
  ? Raw<RequestOf<Name>>
  : RequestOf<Name>;

/** Sends calls to one address. */
interface Connection {
  send(call: UnaryCall, deadline: number): Promise<unknown>;
  /** Closes the connection once its calls have ended. */
  retire(): void;
  close(): void;
}

/** Short calls from runners to the owner of their group, repeated until it answers or the run is to stop. */
export class OwnerCalls {
  readonly clock: Clock;
  /** Reports that the owner pushes. */
  readonly news = new StepNews();
  /** Number of connections that are being opened. */
  connecting = 0;
  /** Number of runs of this worker that wait for a job in another group. */
  proxies = 0;
  #address: string;
  /** Address of the work stream. The owner is found again from there when the one in use is lost. */
  readonly #home: { address: string; isRelayed: boolean };
  readonly #access: string | undefined;
  readonly #reads = new Semaphore(maxReads);
  /** Connections by address. A group has few owners in the life of a worker. */
  readonly #open = new Map<string, Promise<Connection>>();
  #isClosed = false;

  constructor(address: string, clock: Clock, access?: string, home = { address, isRelayed: false }) {
    this.#access = access;
    this.#address = address;
    this.#home = home;
    this.clock = clock;
  }

  /** The owner of the group, as the work stream has found it. */
  set address(address: string) {
    this.#address = address;
    this.#home.address = address;
    this.news.requestPoll();
  }

  /** Whether the work stream goes through a gateway. */
  set isRelayed(isRelayed: boolean) {
    this.#home.isRelayed = isRelayed;
  }

  /** Creates the calls to the owner of another group, which is found from this address. */
  elsewhere(): OwnerCalls {
    return new OwnerCalls(this.#home.address, this.clock, this.#access, this.#home);
  }

  /**
   * Calls the owner. Rejects with a permanent error, or with the reason of the signal.
   *
   * @param check throws for an answer that counts as a failed call
   */
  async call<Name extends UnaryName>(
    signal: AbortSignal,
    name: Name,
    request: OwnerRequest<Name>,
    check?: (response: ResponseOf<Name>) => void,
  ): Promise<ResponseOf<Name>> {
    for (let tries = 0; ; tries++) {
      signal.throwIfAborted();
      try {
        const send = (): Promise<unknown> => this.#send({ name, request });
        const isRead = name.startsWith('AdminService/') || /^JobService\/(Read|List)/.test(name);
        const response = (await (isRead ? this.#reads.run(send, signal) : send())) as ResponseOf<Name>;
        check?.(response);
        return response;
      } catch (error) {
        if (signal.aborted && error === signal.reason) throw error;
        const failure = fromGrpcError(error);
        if (!isTransient(failure.reason)) throw failure;
        this.#address = failure.owner || this.#home.address;
        await this.clock.sleep(backoffMs(tries, 50, 2_000), signal);
      }
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const connection of await Promise.all(this.#open.values())) connection.close();
  }

  async #send(call: UnaryCall): Promise<unknown> {
    if (!this.#home.isRelayed) return (await this.#connection()).send(call, this.clock.now() + callTimeoutMs);
    let used: Promise<Connection> | undefined;
    const isRefusal = (error: unknown): boolean => !isTransient(fromGrpcError(error).reason);
    return withSpareTries(this.clock, payloadBytes(call.request), isRefusal, async (signal) => {
      // The work stream may have moved to another gateway.
      if (used !== undefined) this.#address = this.#home.address;
      used = this.#connection(used);
      return (await used).send({ ...call, signal }, this.clock.now() + callTimeoutMs);
    });
  }

  /** @param silent a connection to replace, because some load balancers choose only once for each */
  #connection(silent?: Promise<Connection>): Promise<Connection> {
    const address = this.#address;
    const known = this.#open.get(address);
    if (known !== undefined && (known !== silent || this.#isClosed)) return known;
    void known?.then((replaced) => replaced.retire());
    this.connecting++;
    const connection = connect(address, this.#access, known !== undefined, this.clock).finally(() => this.connecting--);
    this.#open.set(address, connection);
    return connection;
  }
}

/** Estimates the size of a request by its parts, its checkpoint or its journals. */
function payloadBytes({
  jobs = [],
  value = '',
  saves = [],
}: {
  jobs?: Uint8Array[];
  value?: string;
  saves?: JournalSave[];
}): number {
  const texts = saves.flatMap(({ value = '', chunks = [], received = [] }) => [
    value,
    ...chunks.flatMap(({ records = '', results = '' }) => [records, results]),
    ...received.flatMap(({ name = '', message_id = '' }) => [name, message_id]),
  ]);
  return [...jobs, ...texts].reduce((sum, { length }) => sum + length, value.length);
}

/**
 * Connects to an address. Loads gRPC on demand, because most workers add no parts.
 *
 * @param isOwn whether to avoid the connection that the clients of this process share
 */
async function connect(address: string, access: string | undefined, isOwn: boolean, clock: Clock): Promise<Connection> {
  const [{ rawContract }, { openClient, openStreamClient }, { answerOf, startCall }, { SaveFrames }] =
    await Promise.all([
      import('../../../shared/grpc/contract.ts'),
      import('../../../shared/grpc/channel.ts'),
      import('../../../shared/grpc/unary-call.ts'),
      import('./save-frames.ts'),
    ]);
  const client = (isOwn ? openStreamClient : openClient)(rawContract.JobService, address, access);
  const frames = new SaveFrames(client, clock, isInProcess(address));
  const close = (): void => {
    frames.close();
    client.close();
  };
  // Each open call uses the connection, and so does its owner until it retires it.
  let users = 1;
  const release = (): void => {
    if (--users === 0) close();
  };
  return {
    send: (call, deadline) => {
      users++;
      if (call.name === 'JobService/SaveJournals')
        return frames.send(call.request as never, payloadBytes(call.request), deadline).finally(release);
      return answerOf((answer) => startCall(client, { ...call, hasRawJobs: true }, deadline, answer)).finally(release);
    },
    retire: release,
    close,
  };
}
