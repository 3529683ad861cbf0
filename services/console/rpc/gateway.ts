import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Client, Metadata } from '@grpc/grpc-js';
import { accessFiles } from '../../../shared/access/access-folder.ts';
import { OwnToken } from '../../../shared/access/tokens/own-token.ts';
import { nameAddress } from '../../../shared/access/passed-caller.ts';
import { rpcAt } from '../../../shared/access/rpc-table.ts';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { openForwardingClient } from '../../../shared/grpc/channel.ts';
import { ConnectionPool } from '../../../shared/grpc/connection-pool.ts';
import { cancelledBy } from '../../../shared/grpc/unary-call.ts';
import type { Clock } from '../../../shared/time/clock.ts';

export interface CallOptions {
  /** Token of the calling user or program. The gateway checks its roles. */
  token?: string | undefined;
  /** Timeout of the call, in milliseconds. */
  timeoutMs?: number | undefined;
  /** Cancels the call. */
  signal?: AbortSignal | undefined;
}

/** Default and maximum timeout of a call, in milliseconds. */
const defaultTimeoutMs = 15_000;
const maxTimeoutMs = 60_000;
/** Default timeout of a poll. It exceeds the gateway's search for the owner and the longest wait together. */
const pollTimeoutMs = 20_000;
const lastRepliesMs = 1_000;

/** Timeout of a login. Passwords are checked a few at a time, and each check is slow on purpose. */
const loginTimeoutMs = 25_000;
export const loginPath = '/lts.v1.UserService/LogIn';

/** Calls the gateway with raw bytes, on behalf of the console's callers. */
export class Gateway {
  /** Connection pool. Calls may wait for long, so the stream limit of one connection must not bound their number. */
  readonly #pool: ConnectionPool<Client>;
  readonly #clock: Clock;
  /** The console's own token, used only to vouch for a browser's address. It is optional. */
  readonly #ownToken: OwnToken | undefined;
  #isLeaving = false;
  /** Start of the last poll, in monotonic milliseconds. */
  #polledAt = Number.NEGATIVE_INFINITY;

  constructor(address: string, access: string | undefined, clock: Clock) {
    this.#pool = new ConnectionPool(() => openForwardingClient(address, access), { keepsIdle: true });
    this.#clock = clock;
    const hasToken = access !== undefined && existsSync(join(access, accessFiles.token));
    this.#ownToken = hasToken ? new OwnToken(access, clock) : undefined;
  }

  /** Makes a unary call. Rejects with an LtsError. */
  call(path: string, request: Buffer, { token, timeoutMs, signal }: CallOptions = {}): Promise<Buffer> {
    if (!rpcAt(path)?.isPoll)
      return this.#send(path, request, metadataWith(token), timeoutMs ?? defaultTimeoutMs, signal);
    if (this.#isLeaving) return Promise.reject(new LtsError('DRAINING', 'this console is leaving; call again'));
    this.#polledAt = this.#clock.monotonic();
    return this.#send(path, request, metadataWith(token), timeoutMs ?? pollTimeoutMs, signal);
  }

  /** Refuses new polls, and gives open ones a moment for their replies: a reply that is cut off loses its tasks. */
  async stopPolls(): Promise<void> {
    this.#isLeaving = true;
    if (this.#clock.monotonic() - this.#polledAt < pollTimeoutMs) await this.#clock.sleep(lastRepliesMs);
  }

  /** Calls LogIn for a browser at this address, so that tries are counted for each browser. Rejects with an LtsError. */
  logIn(request: Buffer, address: string, path = loginPath): Promise<Buffer> {
    const metadata = metadataWith(this.#ownToken?.text);
    nameAddress(metadata, address);
    return this.#send(path, request, metadata, loginTimeoutMs);
  }

  #send(path: string, request: Buffer, metadata: Metadata, timeoutMs: number, signal?: AbortSignal): Promise<Buffer> {
    const options = { deadline: this.#clock.now() + Math.min(timeoutMs, maxTimeoutMs) };
    const same = (bytes: Buffer): Buffer => bytes;
    return new Promise((resolve, reject) => {
      this.#pool.call((client) =>
        cancelledBy(
          signal,
          client.makeUnaryRequest<Buffer, Buffer>(path, same, same, request, metadata, options, (error, response) => {
            if (error !== null) reject(toCallError(error));
            else resolve(response ?? Buffer.alloc(0));
          }),
        ),
      );
    });
  }

  close(): void {
    this.#pool.close();
  }
}

/** A connection that breaks looks like a cancel, which callers would not repeat. One that has left reads no error. */
function toCallError(error: unknown): LtsError {
  const known = fromGrpcError(error);
  if (known.reason !== 'CANCELLED') return known;
  return new LtsError('NO_TRACKER', 'the connection to the gateway has ended; call again', { cause: error });
}

function metadataWith(token: string | undefined): Metadata {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
  return metadata;
}
