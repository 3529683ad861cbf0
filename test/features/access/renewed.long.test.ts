import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterAll, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-renewed-'));
const services: ServiceProcess[] = [];
afterAll(() => {
  for (const service of services) service.kill();
  rmSync(folder, { recursive: true, force: true });
});

/** The serial number of the certificate that a server has now. */
function serialAt(port: number, authority: Buffer): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = {
      port,
      host: '127.0.0.1',
      ca: authority,
      servername: 'server.lts.internal',
      ALPNProtocols: ['h2'],
    };
    const socket = connect(options, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.once('error', reject);
  });
}

it('a cluster takes new certificates and tokens under load, without a lost job', async () => {
  const access = join(folder, 'access');
  await lts(['access', 'init', '--dir', access]);
  const runners = join(folder, 'runners.mjs');
  writeFileSync(runners, 'export const runners = { echo: ({ job }) => job.text() };\n');
  const port = await lastingPort();
  const address = `127.0.0.1:${port}`;
  const tracker = ['job-tracker', '--listen', address, '--data-dir', join(folder, 'tracker')];
  services.push(new ServiceProcess([...tracker, '--access', join(access, 'tracker')]));
  await services[0]?.address();
  const worker = ['task-tracker', '--group', 'g', '--runners', runners, '--trackers', address];
  services.push(
    new ServiceProcess([...worker, '--access', join(access, 'worker'), '--data-dir', join(folder, 'worker')]),
  );
  const client = new JobClient({ trackers: [address], access: join(access, 'admin'), submitTimeout: 60_000 });
  const authority = readFileSync(join(access, 'admin/ca.crt'));
  const [before, token] = [await serialAt(port, authority), readFileSync(join(access, 'admin/token'), 'utf8')];

  let over = false;
  const ended: string[] = [];
  const load = (async () => {
    for (let number = 0; !over; number++)
      ended.push((await client.run({ task_id: `t${number}`, node_group: 'g', type: 'echo', payload: 'x' })).message);
  })();
  await eventually(() => ended.length > 10);
  expect(await lts(['access', 'renew', '--dir', access])).toMatchObject({ code: 0 });
  expect(readFileSync(join(access, 'admin/token'), 'utf8')).not.toBe(token);
  await eventually(async () => (await serialAt(port, authority)) !== before, { everyMs: 500 });
  const then = ended.length;
  await eventually(() => ended.length > then + 10);
  over = true;
  await load;
  expect(new Set(ended)).toEqual(new Set(['x']));
  await client.close();
});
