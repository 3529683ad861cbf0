import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-certificates-'));
let services: ServiceProcess | undefined;
afterAll(() => {
  services?.kill();
  rmSync(folder, { recursive: true, force: true });
});

it('a cluster that requires certificates serves its own callers, and refuses a valid token without one of its authority', async () => {
  const [access, foreign] = [join(folder, 'access'), join(folder, 'foreign')];
  for (const dir of [access, foreign]) await lts(['access', 'init', '--dir', dir]);
  const billing = join(folder, 'billing');
  const create = ['token', 'create', '--authority', join(access, 'authority'), '--name', 'billing', '--role', 'submit'];
  await lts([...create, '--out', billing]);
  services = new ServiceProcess([
    ...['standalone', '--access', access, '--require-certificate', '--data-dir', join(folder, 'data')],
    ...['--listen', '127.0.0.1:0', '--tracker-listen', '127.0.0.1:0'],
  ]);
  const gateway = await services.address();
  const submit = (caller: string): ReturnType<typeof lts> =>
    lts([
      ...['job', 'submit', '--task-id', 'a', '--group', 'demo', '--type', 'echo', '--payload', 'hello', '--wait'],
      ...['--target', gateway, '--access', caller],
    ]);
  // By the gateway, the tracker and the worker, each of which shows its own certificate.
  expect(await submit(billing)).toMatchObject({ code: 0, out: expect.stringContaining('hello') });

  const bare = join(folder, 'bare');
  cpSync(billing, bare, { recursive: true });
  for (const name of ['tls.crt', 'tls.key']) rmSync(join(bare, name));
  expect(await submit(bare)).toMatchObject({ code: 5, err: expect.stringContaining('it wants a certificate') });
  const stranger = join(folder, 'stranger');
  cpSync(billing, stranger, { recursive: true });
  for (const name of ['tls.crt', 'tls.key']) cpSync(join(foreign, 'admin', name), join(stranger, name));
  expect(await submit(stranger)).toMatchObject({ code: 5, err: expect.stringContaining('it closes the connection') });
});
