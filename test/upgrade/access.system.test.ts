import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pemBlocks } from '../../shared/access/access-folder.ts';
import { unverifiedClaims } from '../../shared/access/tokens/claims.ts';
import { TokenKeys } from '../../shared/access/tokens/token-keys.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { editKeyFiles } from '../kit/key-file.ts';
import { lts } from '../kit/lts.ts';
import { systemPart } from '../kit/system-parts.ts';
import { unpack } from './fixtures.ts';

const day = 86_400_000;
let home: string;
const at = (path: string): string => join(home, path);
const read = (path: string): string => readFileSync(at(path), 'utf8').trim();
const endOf = (path: string): number => Date.parse(new X509Certificate(read(path)).validTo);
const run = (words: string): ReturnType<typeof lts> => lts(words.split(' '), { cwd: home });

/** A handshake in memory, in which each side checks the other. Strict is the default from Python 3.13 on. */
const handshakeScript = `
import ssl, sys
server, client, strict = sys.argv[1:]
def side(protocol, folder, read, write, **options):
    context = ssl.SSLContext(protocol)
    context.verify_mode = ssl.CERT_REQUIRED
    context.verify_flags = ssl.VERIFY_X509_STRICT if strict == 'true' else ssl.VERIFY_DEFAULT
    context.load_verify_locations(folder + '/ca.crt')
    context.load_cert_chain(folder + '/tls.crt', folder + '/tls.key')
    return context.wrap_bio(read, write, **options)
up, down = ssl.MemoryBIO(), ssl.MemoryBIO()
sides = [side(ssl.PROTOCOL_TLS_CLIENT, client, down, up, server_hostname='server.lts.internal'),
         side(ssl.PROTOCOL_TLS_SERVER, server, up, down, server_side=True)]
try:
    for each in sides * 3:
        try: each.do_handshake()
        except ssl.SSLWantReadError: pass
    print('ok' if all(each.getpeercert() for each in sides) else 'incomplete')
except ssl.SSLCertVerificationError as error:
    print(error.verify_message)
`;

function handshake(server: string, client: string, strict = false): string {
  const words = ['-c', handshakeScript, at(server), at(client), String(strict)];
  return execFileSync(systemPart('python'), words, { encoding: 'utf8' }).trim();
}

afterEach(() => rmSync(home, { recursive: true }));

describe('access folders of release 7087944e', () => {
  beforeEach(() => {
    home = unpack('7087944e', 'features-sqlite').folder;
    cpSync(at('access'), at('former'), { recursive: true });
  });

  it('work beside renewed ones, and these pass strict checks', async () => {
    expect(handshake('former/gateway', 'former/billing', true)).toBe('Missing Authority Key Identifier');
    expect(await run('access renew')).toMatchObject({ code: 0 });
    expect(handshake('access/gateway', 'access/worker', true)).toBe('ok');
    expect(handshake('access/gateway', 'former/billing')).toBe('ok');
    expect(handshake('former/gateway', 'access/worker')).toBe('ok');
    for (const [server, caller] of [
      ['access', 'former'],
      ['former', 'access'],
    ]) {
      const keys = new TokenKeys(at(`${server}/tracker`), systemClock);
      expect(await keys.verify(read(`${caller}/worker/token`))).toMatchObject({
        name: 'worker',
        grants: ['work', 'submit:other'],
      });
    }
  });

  it('can trust a second authority, also after a renewal', async () => {
    await run('access init --dir next');
    const both = `${read('access/authority/ca.crt')}\n${read('next/authority/ca.crt')}`;
    for (const folder of ['access/gateway', 'access/billing', 'next/gateway', 'next/worker'])
      writeFileSync(at(`${folder}/ca.crt`), both);
    expect(handshake('access/gateway', 'next/worker')).toBe('ok');
    expect(handshake('next/gateway', 'access/billing')).toBe('ok');
    await run('access renew');
    expect(pemBlocks(read('access/gateway/ca.crt'))).toHaveLength(2);
    expect(handshake('access/gateway', 'next/worker')).toBe('ok');
  });
});

describe('new access folders', () => {
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'lts-folders-'));
  });

  it('pass strict checks, and give the console a certificate that Apple’s systems take', async () => {
    await run('access init');
    expect(handshake('access/tracker', 'access/admin', true)).toBe('ok');
    const { validFrom, validTo } = new X509Certificate(read('access/gateway/console.crt'));
    expect(Math.ceil((Date.parse(validTo) - Date.parse(validFrom)) / day)).toBe(825);
    expect(endOf('access/gateway/tls.crt')).toBeGreaterThan(Date.now() + 1_824 * day);
  });

  it('have no certificate that outlives its authority, which a renewal extends', async () => {
    await run('access init --expires 1d');
    const made = await run('token create --name billing --role submit --out access/billing');
    expect(made.err).toContain('the certificate ends with its authority');
    expect(endOf('access/billing/tls.crt')).toBe(endOf('access/authority/ca.crt'));
    await run('access renew --expires 100d');
    expect(endOf('access/worker/tls.crt')).toBeGreaterThan(Date.now() + 99 * day);
    expect(endOf('access/worker/ca.crt')).toBeGreaterThan(Date.now() + 199 * day);
    expect(handshake('access/gateway', 'access/billing', true)).toBe('ok');
    await run('access renew --expires 1d');
    expect(endOf('access/authority/ca.crt')).toBeGreaterThan(Date.now() + 199 * day);
  });

  it('keep at a renewal what the administrator has added', async () => {
    await run('access init');
    await run('access init --dir other');
    const providers = [{ name: 'sso', issuer: 'https://id.example.com', audience: 'lts', rolesClaim: 'roles' }];
    const keys = ['access', 'other'].flatMap(
      (dir) => (JSON.parse(read(`${dir}/tracker/keys.json`)) as { keys: [] }).keys,
    );
    const added = { keys, providers, address: 'https://id.example.com/keys' };
    editKeyFiles(at('access'), added);
    for (const name of ['console.crt', 'console.key'])
      cpSync(at(`other/gateway/${name}`), at(`access/gateway/${name}`));
    await run('token create --name shop-worker --role work:shop --role submit:mail --out access/worker');
    const before = read('access/worker/token');
    await run('access renew');
    expect(JSON.parse(read('access/gateway/keys.json'))).toEqual(added);
    expect(read('access/gateway/console.crt')).toBe(read('other/gateway/console.crt'));
    expect(read('access/worker/token')).not.toBe(before);
    expect(unverifiedClaims(read('access/worker/token'))).toMatchObject({
      sub: 'shop-worker',
      roles: ['work:shop', 'submit:mail'],
    });
  });

  it('stay as they are if a renewal finds a file that it cannot read', async () => {
    await run('access init');
    const before = read('access/tracker/tls.crt');
    writeFileSync(at('access/gateway/keys.json'), '{"keys": [}');
    expect(await run('access renew')).toMatchObject({ code: 2, err: expect.stringContaining('gateway/keys.json') });
    expect(read('access/tracker/tls.crt')).toBe(before);
  });
});
