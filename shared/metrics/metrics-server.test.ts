import { afterEach, describe, expect, it } from 'vitest';
import { silentLogger } from '../log/logger.ts';
import { type MetricsServer, type MetricsServerOptions, serveMetrics } from './metrics-server.ts';
import { checkMetrics } from './metrics-settings.ts';

const token = '0123456789abcdef';
const servers: MetricsServer[] = [];
afterEach(() => Promise.all(servers.splice(0).map((server) => server.close())));

async function start(options: Partial<MetricsServerOptions> = {}): Promise<string> {
  const server = await serveMetrics({
    listen: { host: '127.0.0.1', port: 0 },
    token: undefined,
    access: undefined,
    role: 'job-tracker',
    metrics: () => 'own 1\n',
    log: silentLogger,
    ...options,
  });
  servers.push(server);
  return server.url;
}

const statusOf = async (url: string, init?: RequestInit): Promise<number> => (await fetch(url, init)).status;

describe('the metrics server', () => {
  it('serves the metrics of the service and of the process, at one path', async () => {
    const url = await start();
    const response = await fetch(`${url}?module=x`);
    expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8');
    expect(await response.text()).toMatch(/^own 1\n[^]*^lts_build_info\{role="job-tracker",[^]*^process_cpu_/m);
    expect(await statusOf(url, { method: 'HEAD' })).toBe(200);
    expect(await statusOf(url, { method: 'POST' })).toBe(405);
    expect(await statusOf(`${url}/more`)).toBe(404);
  });

  it('lets in only the token', async () => {
    const url = await start({ token });
    const given = [`Bearer ${token}`, `bearer ${token}`, '', 'Bearer', `Bearer ${token}0`, `Basic ${token}`, token];
    const statuses = await Promise.all(given.map((authorization) => statusOf(url, { headers: { authorization } })));
    expect(statuses).toEqual([200, 200, 401, 401, 401, 401, 401]);
    expect(await statusOf(url)).toBe(401);
  });

  it('fails a scrape while the service starts or cannot collect, and recovers', async () => {
    const answers = [() => undefined, (): string => JSON.parse('{') as string, () => ''];
    const url = await start({ metrics: () => answers.shift()?.() });
    expect([await statusOf(url), await statusOf(url), await statusOf(url)]).toEqual([503, 500, 200]);
  });

  it('refuses a port that is taken', async () => {
    const listen = { host: '127.0.0.1', port: Number(new URL(await start()).port) };
    await expect(start({ listen })).rejects.toMatchObject({
      reason: 'CONFIG_INVALID',
      message: expect.stringContaining('another process listens there'),
    });
  });

  it('needs a token or --insecure beyond loopback', () => {
    const check = (host: string, metricsToken: string | undefined, insecure: boolean) => () =>
      checkMetrics({ metricsListen: { host, port: 7490 }, metricsToken, insecure });
    expect(check('0.0.0.0', undefined, false)).toThrow('--metrics-token');
    expect(check('0.0.0.0', token, false)).not.toThrow();
    expect(check('0.0.0.0', undefined, true)).not.toThrow();
    expect(check('::1', undefined, false)).not.toThrow();
  });
});
