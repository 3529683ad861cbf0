import type { JWK } from 'jose';
import { messageOf } from '../../errors/lts-error.ts';
import type { Clock } from '../../time/clock.ts';
import { isSafeAddress } from './key-file.ts';

const refreshMs = 600_000;
/** Minimum time between two requests, so that callers with unknown keys cannot flood the provider. */
const minFetchIntervalMs = 10_000;
const fetchTimeoutMs = 5_000;
const maxAnswerBytes = 1024 * 1024;

/** The address of a JWK set, or the issuer whose discovery document names it. */
export type KeySource = { address: string } | { issuer: string };

/** The public keys that an identity provider publishes. They stay valid while it is unreachable. */
export class RemoteKeys {
  readonly #source: KeySource;
  readonly #clock: Clock;
  #keys: readonly JWK[] = [];
  #problem: string | undefined;
  #triedAt = Number.NEGATIVE_INFINITY;
  #loading: Promise<void> | undefined;

  constructor(source: KeySource, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  get keys(): readonly JWK[] {
    return this.#keys;
  }

  /** The reason why the last request has failed. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Fetches the keys in the background if they are old. */
  refreshIfStale(): void {
    if (this.#problem !== undefined || this.#clock.monotonic() - this.#triedAt >= refreshMs) void this.reload();
  }

  /** Fetches the keys, unless that was just tried. Never rejects. */
  reload(): Promise<void> {
    if (this.#loading === undefined && this.#clock.monotonic() - this.#triedAt >= minFetchIntervalMs)
      this.#loading = this.#load();
    return this.#loading ?? Promise.resolve();
  }

  async #load(): Promise<void> {
    const signal = AbortSignal.timeout(fetchTimeoutMs);
    try {
      const address = await addressOf(this.#source, signal);
      const { keys } = await fetchJson(address, signal);
      if (!Array.isArray(keys) || keys.length === 0) throw new Error(`${address} has no JWK set with keys`);
      this.#keys = keys.filter((key: unknown) => typeof key === 'object' && key !== null) as JWK[];
      this.#problem = undefined;
    } catch (error) {
      this.#problem = messageOf(error);
    }
    this.#triedAt = this.#clock.monotonic();
    this.#loading = undefined;
  }
}

async function addressOf(source: KeySource, signal: AbortSignal): Promise<string> {
  if ('address' in source) return source.address;
  const document = `${source.issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const { issuer, jwks_uri: address } = await fetchJson(document, signal);
  if (issuer !== source.issuer)
    throw new Error(`${document} names the issuer ${String(issuer).slice(0, 200)}, not ${source.issuer}`);
  if (typeof address !== 'string' || !isSafeAddress(address)) throw new Error(`${document} names no https jwks_uri`);
  return address;
}

async function fetchJson(address: string, signal: AbortSignal): Promise<Record<string, unknown>> {
  try {
    const response = await fetch(address, { signal, redirect: 'manual' });
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
      if ((bytes += chunk.length) > maxAnswerBytes) throw new Error('the answer is larger than 1 MiB');
      chunks.push(chunk);
    }
    if (response.status !== 200) throw new Error(`HTTP ${response.status}`);
    return { ...(JSON.parse(Buffer.concat(chunks).toString()) as object) };
  } catch (error) {
    // The message of fetch is "fetch failed", whatever the cause.
    throw new Error(`${address}: ${messageOf((error as Error).cause ?? error)}`, { cause: error });
  }
}
