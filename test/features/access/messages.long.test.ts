import { exec } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { type RunningStandalone, startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { type Logger, silentLogger } from '../../../shared/log/logger.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { editKeyFiles } from '../../kit/key-file.ts';
import { lts } from '../../kit/lts.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-messages-'));
const access = join(folder, "anna's access");
const admin = join(access, 'admin');
const warned: string[] = [];
const log: Logger = {
  ...silentLogger,
  warn: (event, fields) => warned.push(`${event} ${String(fields?.['message'])}`),
  child: () => log,
};
let suite: RunningStandalone;
const run = (...words: string[]): ReturnType<typeof lts> =>
  lts([...words, '--target', suite.address, '--access', admin]);

beforeAll(async () => {
  await lts(['access', 'init', '--dir', access, '--expires', '20d']);
  const free = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: '127.0.0.1:0' };
  const flags = { ...free, dataDir: join(folder, 'data'), access, requireCertificate: true };
  suite = await startStandalone(loadSettings(standaloneSettings, { flags, env: {} }).values, { log });
});
afterAll(async () => {
  await suite.drain();
  rmSync(folder, { recursive: true, force: true });
});

it('the commands that standalone prints work with an access folder', async () => {
  const commands = suite.lines.filter((line) => line.startsWith('  npx '));
  const printed: string[] = [];
  for (const command of commands) {
    const direct = command.replace('npx lts', 'node dist/services/cli/main.js').replace('npx ', 'node_modules/.bin/');
    printed.push((await promisify(exec)(direct, { cwd: packageRoot })).stdout);
  }
  expect(printed).toEqual(['world', 'ACCEPTED', 'hello-2'].map((text) => expect.stringContaining(text)));
});

it('the logs and lts cluster warn of certificates and tokens that end within 30 days', async () => {
  for (const file of ['tracker/tls.crt', 'gateway/token', 'gateway/console.crt', 'worker/token'])
    expect(warned).toContainEqual(expect.stringContaining(`access.warning ${join(access, file)} is valid until`));
  const { out, err } = await run('cluster');
  expect(out).toMatch(/DEGRADED[^]*ACCESS_EXPIRES: .*tracker\/tls\.crt/);
  expect(err).toContain(`${join(admin, 'token')} is valid until`);
});

it('a step in another group names the role that the worker lacks, and the command that grants it', async () => {
  const client = new JobClient({ gateway: suite.address, access: admin, submitTimeout: 60_000 });
  const steps = [{ name: 'send', job: { node_group: 'mail', type: 'echo' } }];
  const message = await client.run({ task_id: 'across', node_group: 'demo', workflow: { steps } }).catch(String);
  await client.close();
  expect(message).toContain('needs the role submit:mail');
  expect(message).toContain('--role work:demo --role submit:mail');
  expect(message).not.toContain('    at ');
});

it('the console shows its own certificate, and keeps idle connections longer than balancers do', async () => {
  const options = { ca: readFileSync(join(admin, 'ca.crt')), headers: { connection: 'keep-alive' }, agent: false };
  const seen = await new Promise((resolve, reject) => {
    get(`${suite.consoleUrl}session`, options, (response) => {
      resolve([(response.socket as TLSSocket).getPeerCertificate().serialNumber, response.headers['keep-alive']]);
      response.destroy();
    }).once('error', reject);
  });
  const { serialNumber } = new X509Certificate(readFileSync(join(access, 'gateway/console.crt')));
  expect(seen).toEqual([serialNumber, 'timeout=620']);
});

it('token revoke takes the names of a provider, and refuses a typo', async () => {
  const revoke = (name: string): ReturnType<typeof lts> =>
    run('token', 'revoke', '--authority', join(access, 'authority'), '--name', name);
  for (const name of ['anna@example.com', 'auth0|64f1c2']) expect(await revoke(name)).toMatchObject({ code: 0 });
  expect(await revoke('wroker')).toMatchObject({ code: 2 });
  const providers = [{ name: 'okta', issuer: 'https://id.example.com', audience: 'lts', rolesClaim: 'roles' }];
  editKeyFiles(access, { providers }, ['authority']);
  expect(await revoke('anna@example.com')).toMatchObject({ code: 2, err: expect.stringContaining('begin with okta/') });
  expect(await revoke('okta/anna@example.com')).toMatchObject({ code: 0 });
});
