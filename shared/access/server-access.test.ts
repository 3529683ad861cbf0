import { generateKeyPairSync, webcrypto, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { Metadata, Server } from '@grpc/grpc-js';
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { afterAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { listen } from '../grpc/listen.ts';
import { silentLogger } from '../log/logger.ts';
import { serverName } from './access.ts';
import { logWarnings } from './access-warnings.ts';
import {
  type Certificate,
  makeAuthority,
  makeCallerCertificate,
  makeServerCertificate,
  makeSigningKeys,
  makeToken,
  type SigningKeys,
} from './authority.ts';
import { serverAccess } from './server-access.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-server-access-'));
afterAll(() => rmSync(folder, { recursive: true }));
const day = 86_400_000;
let clock: VirtualClock;
let authority: Certificate;
let signing: SigningKeys;

function write(files: Record<string, string>): void {
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
}
const install = ({ certificate, key }: Certificate): void => write({ 'tls.crt': certificate, 'tls.key': key });
const tokenOf = (name: string, days: number): Promise<string> =>
  makeToken(signing.secret, { name, roles: ['read'], now: clock.now(), validMs: days * day });

beforeEach(async () => {
  clock = new VirtualClock(Date.now());
  authority = await makeAuthority(clock.now(), 300 * day);
  signing = await makeSigningKeys();
  install(await makeServerCertificate(authority, [], clock.now(), 100 * day));
  const keys = JSON.stringify({ keys: [signing.public] });
  write({ 'ca.crt': authority.certificate, 'keys.json': keys, token: await tokenOf('tracker', 200) });
});

/** Returns the serial number of the certificate that a server shows now. */
function serialAt(port: number, ca: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: '127.0.0.1', ca, servername: serverName, ALPNProtocols: ['h2'] }, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.once('error', reject);
  });
}

/** Returns a certificate as other tools make it: for servers only, and short. */
async function foreignCertificate(days: number): Promise<Certificate> {
  const kind = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const keys = await webcrypto.subtle.generateKey(kind, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: 'CN=other',
    notBefore: new Date(clock.now()),
    notAfter: new Date(clock.now() + days * day),
    signingAlgorithm: kind,
    keys: keys as never,
    extensions: [new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth])],
  });
  const key = x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey), 'PRIVATE KEY');
  return { certificate: certificate.toString('pem'), key };
}

it('a server keeps its certificate while the new one is unusable, logs that once, and takes a good one', async () => {
  const access = serverAccess(folder, false, clock);
  const logged: unknown[] = [];
  logWarnings(access.warnings, { ...silentLogger, warn: (_event, fields) => logged.push(fields) }, clock);
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const port = await listen(server, '127.0.0.1', 0, access.credentials);
  const both = (other: Certificate): string => `${authority.certificate}\n${other.certificate}`;
  const nextAuthority = await makeAuthority(clock.now(), 300 * day);
  const first = await serialAt(port, both(nextAuthority));

  const next = await makeServerCertificate(nextAuthority, [], clock.now(), 100 * day);
  write({ 'tls.crt': next.certificate });
  await clock.advance(60_000);
  expect(await serialAt(port, both(nextAuthority))).toBe(first);
  expect(logged).toEqual([{ reason: 'ACCESS_FILE_INVALID', message: expect.stringContaining('does not fit tls.crt') }]);
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey.export({ type: 'pkcs8', format: 'pem' });
  for (const key of [String(rsa), '', next.key.slice(0, 100)]) {
    write({ 'tls.key': key });
    await clock.advance(11_000);
    expect(await serialAt(port, both(nextAuthority))).toBe(first);
  }

  install(next);
  await clock.advance(11_000);
  expect(await serialAt(port, both(nextAuthority))).toBe(new X509Certificate(next.certificate).serialNumber);
  expect(access.warnings()).toEqual([]);
});

it('a server does not start with a certificate that lacks a usage that it needs', async () => {
  install(await foreignCertificate(90));
  expect(serverAccess(folder, false, clock).warnings()).toEqual([]);
  expect(() => serverAccess(folder, true, clock)).toThrow('it lacks the key usage clientAuth');
  install(await makeCallerCertificate(authority, 'admin', clock.now(), day));
  expect(() => serverAccess(folder, false, clock)).toThrow('it lacks the key usage serverAuth');
});

it('warns from 30 days before the end of its certificate, its token and its authority', async () => {
  const access = serverAccess(folder, false, clock);
  const expiring = (): (string | undefined)[] =>
    access
      .warnings()
      .flatMap(({ reason, message }) => (reason === 'ACCESS_EXPIRES' ? /([\w.]+) is valid/.exec(message)?.[1] : []));
  const stages = [
    [69, []],
    [2, ['tls.crt']],
    [100, ['token']],
    [100, ['ca.crt', 'token']],
  ] as const;
  for (const [days, files] of stages) {
    clock.step(days * day);
    expect(expiring()).toEqual(files);
  }
});

it('warns of a short certificate of another tool only when that has missed its renewal', async () => {
  install(await foreignCertificate(3));
  const access = serverAccess(folder, false, clock);
  clock.step(2 * day);
  expect(access.warnings()).toEqual([]);
  clock.step(day / 2);
  expect(access.warnings()).toMatchObject([{ reason: 'ACCESS_EXPIRES' }]);
});

it('warns of a lasting token of a caller that ends soon, as long as it is used', async () => {
  const access = serverAccess(folder, false, clock);
  const lasting = await tokenOf('billing', 40);
  clock.step(11 * day);
  for (const token of [lasting, await tokenOf('visitor', 1), await tokenOf('shop', 40)]) {
    const metadata = new Metadata();
    metadata.set('authorization', `Bearer ${token}`);
    await access.tokens.authorize({ metadata, getPath: () => '/lts.v1.AdminService/ListQueues' });
  }
  expect(access.warnings()).toEqual([{ reason: 'ACCESS_EXPIRES', message: expect.stringContaining('billing calls') }]);
  await clock.advance(180_000);
  expect(access.warnings()).toEqual([]);
});
