import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type Client, Metadata } from '@grpc/grpc-js';
import { accessFiles } from '../../../shared/access/access-folder.js';
import { OwnToken } from '../../../shared/access/tokens/own-token.js';
import { nameAddress } from '../../../shared/access/passed-caller.js';
import { fromGrpcError } from '../../../shared/errors/grpc-status.js';
import { openPassingClient } from '../../../shared/grpc/channel.js';
import { ConnectionPool } from '../../../shared/grpc/connection-pool.js';
import type { Clock } from '../../../shared/time/clock.js';

/** What a call carries beside its request. */
export interface CallOptions {
  /** Token of the person or program that calls. The gateway checks its roles. */
  token?: string | undefined;
  /** Maximum time, in milliseconds. */
  withinMs?: number | undefined;
}

/** Default and maximum time of a call, in milliseconds. */
const defaultWithinMs = 15_000;
const longestMs = 60_000;

/** Passwords are checked a few at a time, and each check takes long on purpose. */
const loginWithinMs = 25_000;
export const loginPath = '/lts.v1.UserService/LogIn';

/** Calls the gateway with bytes in and out, in the name of whoever asks the console. */
export class Gateway {
  /** Callers may let calls wait, so their number must not be bounded by one connection. */
  readonly #pool: ConnectionPool<Client>;
  readonly #clock: Clock;
  /** Only says for which browser the console asks. Folders without a token are fine, too. */
  readonly #own: OwnToken | undefined;

  constructor(address: string, access: string | undefined, clock: Clock) {
    this.#pool = new ConnectionPool(() => openPassingClient(address, access), { keepsIdle: true });
    this.#clock = clock;
    const hasToken = access !== undefined && existsSync(join(access, accessFiles.token));
    this.#own = hasToken ? new OwnToken(access, clock) : undefined;
  }

  /** Rejects with an LtsError. */
  call(path: string, request: Buffer, { token, withinMs = defaultWithinMs }: CallOptions = {}): Promise<Buffer> {
    return this.#send(path, request, metadataWith(token), withinMs);
  }

  /** Calls LogIn for a browser at this address, so that tries are counted for each browser. Rejects with an LtsError. */
  logIn(request: Buffer, address: string, path = loginPath): Promise<Buffer> {
    const metadata = metadataWith(this.#own?.text);
    nameAddress(metadata, address);
    return this.#send(path, request, metadata, loginWithinMs);
  }

  #send(path: string, request: Buffer, metadata: Metadata, withinMs: number): Promise<Buffer> {
    const options = { deadline: this.#clock.now() + Math.min(withinMs, longestMs) };
    const same = (bytes: Buffer): Buffer => bytes;
    return new Promise((resolve, reject) => {
      this.#pool.call((client) =>
        client.makeUnaryRequest<Buffer, Buffer>(path, same, same, request, metadata, options, (error, response) => {
          if (error !== null) reject(fromGrpcError(error));
          else resolve(response ?? Buffer.alloc(0));
        }),
      );
    });
  }

  close(): void {
    this.#pool.close();
  }
}

function metadataWith(token: string | undefined): Metadata {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
  return metadata;
}
