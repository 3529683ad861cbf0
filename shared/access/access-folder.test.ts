import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { checkCallerFolder, checkCertificate } from './access-folder.ts';
import { type Certificate, makeAuthority, makeServerCertificate } from './authority.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-folder-'));
afterAll(() => rmSync(folder, { recursive: true }));
const now = Date.parse('2026-12-20T12:00:00Z');
const day = 86_400_000;
let authority: Certificate;
let server: Certificate;
beforeAll(async () => {
  authority = await makeAuthority(now, 10 * day);
  server = await makeServerCertificate(authority, ['a.example'], now, day);
});

function write(files: Record<string, string>): void {
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
}

it('accepts a certificate with its key, while it is valid', () => {
  write({ 'tls.crt': server.certificate, 'tls.key': server.key });
  checkCertificate(folder, now);
  expect(() => checkCertificate(folder, now + 2 * day)).toThrow('tls.crt cannot be used: it has expired on 2026-12-21');
  write({ 'tls.crt': `${server.certificate}\n${authority.certificate}` });
  checkCertificate(folder, now);
  expect(() => checkCertificate(folder, now + 2 * day)).toThrow('tls.crt cannot be used: it has expired');
  write({ 'tls.key': authority.key });
  expect(() => checkCertificate(folder, now)).toThrow('tls.key cannot be used: it does not fit tls.crt');
  write({ 'tls.crt': 'no certificate' });
  expect(() => checkCertificate(folder, now)).toThrow('tls.crt cannot be used: it is not a certificate');
});

it('says what a caller lacks, and where it probably is', () => {
  write({ 'ca.crt': authority.certificate, 'tls.crt': server.certificate, 'tls.key': server.key, token: ' \n' });
  expect(() => checkCallerFolder(folder, now)).toThrow('token cannot be used: it is empty');
  write({ token: 'x' });
  checkCallerFolder(folder, now);
  expect(() => checkCallerFolder(folder, now + 2 * day)).toThrow('tls.crt cannot be used: it has expired');
  // Not every caller has a certificate.
  for (const name of ['tls.crt', 'tls.key']) rmSync(join(folder, name));
  write({ 'ca.crt': `${server.certificate}\n${authority.certificate}` });
  checkCallerFolder(folder, now + 2 * day);
  expect(() => checkCallerFolder(folder, now + 11 * day)).toThrow('ca.crt cannot be used: it has expired');
  const outer = join(folder, 'access');
  mkdirSync(join(outer, 'admin'), { recursive: true });
  expect(() => checkCallerFolder(outer, now)).toThrow(`such as ${join(outer, 'admin')}`);
});
