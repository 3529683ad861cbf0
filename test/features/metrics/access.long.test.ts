import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { serverName } from '../../../shared/access/access.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Prometheus } from '../../harness/deploy/prometheus.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-metrics-'));
const token = 'token-of-the-metrics';
const services: ServiceProcess[] = [];
let prometheus: Prometheus | undefined;

afterAll(async () => {
  for (const service of services) await service.stop();
  await prometheus?.stop();
  rmSync(folder, { recursive: true, force: true });
});

function start(words: readonly string[], metrics: string): ServiceProcess {
  const env = { LTS_DATA_DIR: join(folder, `data-${services.length}`), LTS_METRICS_TOKEN: token };
  const service = new ServiceProcess([...words, '--metrics-listen', metrics], env);
  services.push(service);
  return service;
}

it('a server is scraped with TLS and a worker without, both only with the token; a taken port stops a start', async () => {
  const access = join(folder, 'access');
  expect(await lts(['access', 'init', '--dir', access])).toMatchObject({ code: 0 });
  const free = async (): Promise<string> => `127.0.0.1:${await lastingPort()}`;
  const [tracker, server, worker] = [await free(), await free(), await free()];
  const ports = ['--listen', '127.0.0.1:0', '--tracker-listen', tracker, '--console-listen', 'none'];
  await start(['standalone', '--access', access, ...ports], server).says(`metrics at https://${server}/metrics`);
  const agent = ['agent', '--group', 'ops', '--trackers', tracker, '--access', join(access, 'worker')];
  await start(agent, worker).says(`metrics at http://${worker}/metrics`);

  const tls = { scheme: 'https', tls_config: { ca_file: join(access, 'admin/ca.crt'), server_name: serverName } };
  const job = (job_name: string, target: string, credentials: string, more = {}): object => ({
    job_name,
    static_configs: [{ targets: [target] }],
    authorization: { credentials },
    ...more,
  });
  prometheus = await Prometheus.start({
    global: { scrape_interval: '1s' },
    scrape_configs: [
      job('right server', server, token, tls),
      job('right worker', worker, token),
      job('wrong token for the server', server, `${token}2`, tls),
      job('wrong token for the worker', worker, `${token}2`),
      job('wrong scheme', server, token),
    ],
  });
  await prometheus.until('count(up) == 5 and sum(lts_worker_connected) == 2');
  expect(
    (await prometheus.query('max_over_time(up[1h]) == 1')).map(({ labels }) => labels['job'] ?? '').toSorted(),
  ).toEqual(['right server', 'right worker']);
  expect(services.map(({ output }) => output).join('')).not.toContain(token);

  const second = start(agent, worker);
  expect(await second.exited()).toBe(78);
  expect(second.output).toContain(`cannot listen on ${worker}: another process listens there`);
});
