import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import * as client from 'openid-client';
import type { Provider } from '../../../shared/access/tokens/key-file.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';

const requestTimeoutSeconds = 10;
/** Allowed clock skew, the same as in the JobTracker. */
const clockToleranceSeconds = 60;

/** The secrets of one login, which the browser keeps while it is at the provider. */
export interface FlowSecrets {
  state: string;
  nonce: string;
  verifier: string;
}

/**
 * The authorization code flow of OpenID Connect with PKCE, at one provider. All methods reject with an Error that can
 * be shown to the user.
 */
export class CodeFlow {
  readonly #provider: Provider;
  readonly #folder: string;
  #configuration: Promise<client.Configuration> | undefined;

  /** @param folder the access folder, to which the path of the client secret is relative */
  constructor(provider: Provider, folder: string) {
    this.#provider = provider;
    this.#folder = folder;
  }

  /** Returns the address at which the browser logs in. */
  async begin(callback: URL): Promise<{ address: URL; secrets: FlowSecrets }> {
    const secrets = {
      state: client.randomState(),
      nonce: client.randomNonce(),
      verifier: client.randomPKCECodeVerifier(),
    };
    const address = client.buildAuthorizationUrl(await this.#discover(), {
      redirect_uri: callback.href,
      scope: [...new Set(['openid', ...this.#provider.scopes])].join(' '),
      state: secrets.state,
      nonce: secrets.nonce,
      code_challenge: await client.calculatePKCECodeChallenge(secrets.verifier),
      code_challenge_method: 'S256',
    });
    return { address, secrets };
  }

  /** Returns the ID token for the address to which the provider has sent the browser back. */
  async finish(returned: URL, { state, nonce, verifier }: FlowSecrets): Promise<string> {
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
    const tokens = await client
      .authorizationCodeGrant(await this.#discover(), returned, checks)
      .catch(rethrowWithDetails);
    return tokens.id_token ?? '';
  }

  #discover(): Promise<client.Configuration> {
    const { issuer, clientId = '' } = this.#provider;
    const server = new URL(issuer);
    // keys.json allows http on loopback only.
    const execute = server.protocol === 'http:' ? [client.allowInsecureRequests] : [];
    const metadata = { [client.clockTolerance]: clockToleranceSeconds };
    this.#configuration ??= client
      .discovery(server, clientId, metadata, this.#authenticate, { execute, timeout: requestTimeoutSeconds })
      .catch(rethrowWithDetails);
    return this.#configuration;
  }

  /**
   * Authenticates the client. Prefers the secret in the body, since providers disagree on how it is encoded in a
   * header.
   */
  readonly #authenticate: client.ClientAuth = (server, ...request) => {
    const { clientSecretFile: file } = this.#provider;
    if (file === undefined) return client.None()(server, ...request);
    const secret = readFileSync(resolve(this.#folder, file), 'utf8').trim();
    const takesPost = server.token_endpoint_auth_methods_supported?.includes('client_secret_post') === true;
    return (takesPost ? client.ClientSecretPost : client.ClientSecretBasic)(secret)(server, ...request);
  };
}

/** Rethrows with the provider's message or the inner cause, because the library's own messages name only a category. */
function rethrowWithDetails(error: unknown): never {
  const { error: code, error_description: description, cause } = error as Record<string, unknown>;
  const challenge = error instanceof client.WWWAuthenticateChallengeError ? error.cause[0]?.parameters : undefined;
  const said = [code, description, challenge?.error, challenge?.error_description];
  const details = [
    messageOf(error),
    cause instanceof Error ? messageOf(cause) : undefined,
    cause instanceof Response ? `HTTP ${cause.status} from ${cause.url}` : undefined,
  ];
  const texts = said.some((text) => typeof text === 'string') ? said : details;
  throw new Error(texts.filter((text) => typeof text === 'string').join(': '), { cause: error });
}
