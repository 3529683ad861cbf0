import { createHash } from 'node:crypto';
import type { Script__Output } from '../../../../shared/grpc/generated/lts/v1/Script.ts';
import { referencesIn } from '../../../../shared/secrets/references.ts';
import { requireSendable } from '../sendable-headers.ts';
import type { AttemptSecrets } from '../attempt-secrets.ts';
import { writeFile } from 'node:fs/promises';
import { connectTo, redirectStatuses, sendRequest } from '../../../../shared/calls/http-request.ts';
import type { Route, Routes } from '../../../../shared/calls/routes.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { DoNotRetry } from '../../run/outcome.ts';
import { withTimeLimit } from '../call-time.ts';
import { RunFailed } from '../run-failed.ts';

/** The request for an archive, with its secrets filled in. */
export interface Source {
  url: URL;
  headers: Record<string, string>;
  sha256: string;
  secrets: AttemptSecrets;
  /** With server and login in it, the cache does not decide whether a job may have the archive. */
  key: string;
}

export function sourceOf(script: Script__Output, secrets: AttemptSecrets): Source {
  requireSendable({ script });
  const filled = Object.entries(secrets.fill('headers', script.archive_headers));
  const headers = Object.fromEntries(filled.map(([name, value]) => [name.toLowerCase(), value]));
  const [url, sha256] = [secrets.fillUrl(script.archive_url), script.archive_sha256.toLowerCase()];
  const key = JSON.stringify([referencesIn(script.archive_url).length > 0 ? url.href : url.origin, headers, sha256]);
  return { url, headers, sha256, secrets, key };
}

export interface Download extends Source {
  file: string;
  /** Called before bytes are written. Resolves when there is room for them. */
  reserve: (bytes: number, signal: AbortSignal) => Promise<void>;
}

const maxRedirects = 5;
const connectTimeoutMs = 10_000;
const downloadTimeoutMs = 600_000;

/** Saves an archive as a file. Throws DoNotRetry if it has another hash. Messages leave out the query, which may be a secret. */
export async function download(wanted: Download, routes: Routes, clock: Clock, signal: AbortSignal): Promise<void> {
  await withTimeLimit({ clock, signal, limitMs: downloadTimeoutMs, what: 'fetching the archive' }, async (limited) => {
    for (let [url, headers, followed] = [wanted.url, wanted.headers, 0]; followed <= maxRedirects; followed++) {
      if (url.origin !== wanted.url.origin) headers = {};
      const check = (route: Route): void => wanted.secrets.requireWebTarget(route, wanted.url, url, headers);
      const limit = { clock, signal: limited, limitMs: connectTimeoutMs, what: `connecting to ${url.host}` };
      const socket = await withTimeLimit(limit, (connecting) => connectTo(url, routes, connecting, check));
      try {
        const request = { url, method: 'GET', headers: { 'user-agent': 'lts', ...headers }, body: Buffer.alloc(0) };
        const response = await sendRequest(request, socket, limited);
        const {
          statusCode: status = 0,
          headers: { location },
        } = response;
        if (status === 200) return await writeFile(wanted.file, verified(response, wanted, limited), { mode: 0o600 });
        if (!redirectStatuses.has(status) || !location || !URL.canParse(location, url.href))
          throw new RunFailed(`the archive ${url.origin}${url.pathname} cannot be fetched: status ${status}`);
        url = new URL(location, url);
        if (!/^https?:$/.test(url.protocol)) throw new DoNotRetry('a redirect of the archive leads to no web address');
      } finally {
        socket.destroy();
      }
    }
    throw new DoNotRetry(`the archive is behind more than ${maxRedirects} redirects`);
  });
}

async function* verified(
  body: AsyncIterable<Buffer>,
  { sha256, reserve }: Download,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const hash = createHash('sha256');
  for await (const bytes of body) {
    await reserve(bytes.length, signal);
    hash.update(bytes);
    yield bytes;
  }
  const found = hash.digest('hex');
  if (found !== sha256) throw new DoNotRetry(`the archive has the SHA-256 ${found}, not ${sha256}`);
}
