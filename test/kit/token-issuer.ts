import { generateKeyPairSync, type KeyObject, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { SignJWT } from 'jose';
import type { Clock } from '../../shared/time/clock.ts';

const curves: Readonly<Record<string, string>> = { ES256: 'P-256', ES384: 'P-384', ES512: 'P-521' };

/** Signs tokens of any shape, and publishes its keys on loopback as an identity provider does. */
export class TokenIssuer {
  /** Number of requests so far. */
  requests = 0;
  /** Answers in place of the documents, as a provider that is away or broken. */
  fault: { status: number; body: string } | undefined;
  readonly #server: Server;
  readonly #clock: Pick<Clock, 'now'>;
  /** Private keys by their curve, or RSA. */
  #keys = new Map<string, { kid: string; privateKey: KeyObject; publicKey: KeyObject }>();

  private constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
    this.#server = createServer((request, response) => {
      this.requests++;
      const isDiscovery = request.url === '/.well-known/openid-configuration';
      const document = isDiscovery ? { issuer: this.issuer, jwks_uri: this.address } : { keys: this.keys };
      response.writeHead(this.fault?.status ?? 200).end(this.fault?.body ?? JSON.stringify(document));
    });
    this.rotate();
  }

  static async start(clock: Pick<Clock, 'now'>): Promise<TokenIssuer> {
    const issuer = new TokenIssuer(clock);
    await once(issuer.#server.listen(0, '127.0.0.1'), 'listening');
    return issuer;
  }

  /** With a slash at its end, as that of Auth0. */
  get issuer(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  /** Address of the JWK set. */
  get address(): string {
    return `${this.issuer}keys`;
  }

  get keys(): object[] {
    return Array.from(this.#keys.values(), ({ kid, publicKey }) => ({ ...publicKey.export({ format: 'jwk' }), kid }));
  }

  /** Replaces all keys. */
  rotate(): void {
    const pairs = Object.values(curves).map(
      (namedCurve) => [namedCurve, generateKeyPairSync('ec', { namedCurve })] as const,
    );
    const all = [...pairs, ['RSA', generateKeyPairSync('rsa', { modulusLength: 2_048 })] as const];
    this.#keys = new Map(all.map(([kind, pair]) => [kind, { ...pair, kid: randomUUID() }]));
  }

  /** Returns a token that is valid for an hour, unless the claims say otherwise. */
  sign(claims: object, { alg = 'RS256', withKeyId = true } = {}): Promise<string> {
    const key = this.#keys.get(curves[alg] ?? 'RSA');
    if (key === undefined) throw new Error(`there is no key for ${alg}`);
    const iat = Math.floor(this.#clock.now() / 1_000);
    return new SignJWT({ iss: this.issuer, iat, exp: iat + 3_600, ...claims })
      .setProtectedHeader({ alg, ...(withKeyId ? { kid: key.kid } : {}) })
      .sign(key.privateKey);
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await once(this.#server.close(), 'close');
  }
}
