import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { hostNetwork, type Network } from '../../../shared/calls/network.ts';
import { Routes } from '../../../shared/calls/routes.ts';
import { Targets } from '../../../shared/calls/targets.ts';
import { webCallRunner } from '../../../services/task-tracker/built-in/web-call-runner.ts';
import { capText } from '../../../shared/text/cap-text.ts';
import { RetryLater } from '../../../services/task-tracker/run/outcome.ts';
import { makeAuthority, makeServerCertificate } from '../../../shared/access/authority.ts';
import type { WebCall } from '../../../shared/grpc/generated/lts/v1/WebCall.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { type Nginx, serveNginx } from '../../kit/nginx.ts';
import { lastingPort } from '../../kit/ports.ts';
import { contextOf } from '../../kit/runner-context.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-calls-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const targets = new Targets(['127.0.0.1']);

describe('a web call to nginx', () => {
  let nginx: Nginx;
  let securePort = 0;
  beforeAll(async () => {
    const now = systemClock.now();
    const { certificate, key } = await makeServerCertificate(await makeAuthority(now, 1e7), ['shop.example'], now, 1e7);
    writeFileSync(join(folder, 'tls.pem'), `${certificate}\n${key}`);
    writeFileSync(join(folder, 'long.txt'), `${'row\n'.repeat(500_000)}all paid`, { mode: 0o644 });
    chmodSync(folder, 0o755);
    const listen = `127.0.0.1:${await lastingPort()}`;
    securePort = await lastingPort();
    nginx = await serveNginx(
      `server {
        listen ${listen}; listen 127.0.0.1:${securePort} ssl;
        ssl_certificate ${folder}/tls.pem; ssl_certificate_key ${folder}/tls.pem;
        root ${folder}; gzip on; gzip_types *; gzip_min_length 1;
        location /host { return 200 $http_host; }
        location /busy { add_header Retry-After $arg_after always; return 503; }
      }`,
      listen,
    );
  });
  afterAll(() => nginx.stop());

  /** Runs one attempt. Returns what the runner returned or threw. */
  const call = (webCall: WebCall, network: Network = hostNetwork): Promise<unknown> =>
    Promise.resolve(webCallRunner(new Routes(targets, network), systemClock)(contextOf({ web_call: webCall }))).catch(
      (error: unknown) => error,
    );

  it('names the host as the address does', async () => {
    // The authority of the certificate is made for this test.
    vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0');
    onTestFinished(() => void vi.unstubAllEnvs());
    const toNginx: Network = {
      resolve: async () => ['127.0.0.1'],
      connect: (address, _port, signal) => hostNetwork.connect(address, securePort, signal),
    };
    expect(await call({ url: 'https://shop.example/host' }, toNginx)).toBe('shop.example');
    expect(await call({ url: 'https://shop.example:8443/host' }, toNginx)).toBe('shop.example:8443');
  });

  it.each(['identity', 'gzip'])('reads a long response in the encoding %s to its end', async (encoding) => {
    const long = { url: `http://${nginx.address}/long.txt`, headers: { 'Accept-Encoding': encoding } };
    expect(capText(String(await call({ ...long, expected_text: 'all paid' })))).toEqual({
      text: expect.stringMatching(/^row\nrow\n/),
      truncated: true,
    });
    expect(await call({ ...long, method: 'HEAD' })).toBe('status 200');
  });

  it.each([
    ['1.5', 1_500],
    ['99999999', 86_400_000],
  ])('waits as Retry-After: %s says', async (after, delayMs) => {
    const before = systemClock.now();
    const end = await call({ url: `http://${nginx.address}/busy?after=${after}` });
    expect(end).toBeInstanceOf(RetryLater);
    expect((end as RetryLater).at).toBeGreaterThanOrEqual(before + delayMs);
    expect((end as RetryLater).at).toBeLessThanOrEqual(systemClock.now() + delayMs);
  });
});
