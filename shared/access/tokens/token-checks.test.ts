import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Metadata } from '@grpc/grpc-js';
import { decodeJwt, SignJWT } from 'jose';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { makeSigningKeys, makeToken, type SigningKeys } from '../authority.ts';
import { rpcs } from '../rpc-table.ts';
import { type Role, roles, withIncluded } from '../roles.ts';
import { TokenChecks } from './token-checks.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-tokens-'));
afterAll(() => rmSync(folder, { recursive: true }));
const day = 86_400_000;
const read = '/lts.v1.AdminService/ListQueues';

let keys: SigningKeys;
let clock: VirtualClock;
let checks: TokenChecks;
beforeAll(async () => {
  keys = await makeSigningKeys();
  clock = new VirtualClock();
  writeFileSync(join(folder, 'keys.json'), JSON.stringify({ keys: [keys.public] }));
  checks = new TokenChecks(folder, clock);
});

const tokenFor = (given: readonly Role[], secret = keys.secret): Promise<string> =>
  makeToken(secret, { name: 'app', roles: given, now: clock.now(), validMs: day });

/** The outcome of a call with this metadata: ok, or the reason. */
async function call(path: string, ...authorization: string[]): Promise<string> {
  const metadata = new Metadata();
  for (const each of authorization) metadata.add('authorization', each);
  try {
    await checks.authorize({ metadata, getPath: () => path });
    return 'ok';
  } catch (error) {
    return (error as { reason: string }).reason;
  }
}

describe('the token of a call', () => {
  it('allows each role what the table says, and nothing else', async () => {
    for (const role of [...roles, undefined]) {
      const token = await tokenFor(role === undefined ? [] : [role]);
      const held = role === undefined ? [] : withIncluded(role);
      for (const { name, roles: allowed } of rpcs) {
        const mayCall = allowed === 'everyone' || allowed.some((each) => held.includes(each));
        const ended = await call(`/lts.v1.${name}`, `Bearer ${token}`);
        expect([role, name, ended]).toEqual([role, name, mayCall ? 'ok' : 'NOT_PERMITTED']);
      }
      expect(await call('/lts.v1.JobService/Other', `Bearer ${token}`)).toBe('NOT_PERMITTED');
    }
  });

  it('must be there once, and be signed by the cluster for this use', async () => {
    const token = await tokenFor(['read']);
    expect(await call(read, `Bearer ${token}`)).toBe('ok');
    const foreign = await tokenFor(['read'], (await makeSigningKeys()).secret);
    const [head = '', body = ''] = token.split('.');
    const unsigned = `${Buffer.from('{"alg":"none"}').toString('base64url')}.${body}.`;
    const otherUse = await new SignJWT({ roles: ['read'] })
      .setProtectedHeader({ alg: 'HS256' })
      .setSubject('app')
      .setAudience('lts')
      .setExpirationTime('1d')
      .sign(Buffer.from(JSON.stringify(keys.public)));
    for (const wrong of [[], [''], ['Bearer '], [token], [`Bearer ${token}`, `Bearer ${token}`]])
      expect(await call(read, ...wrong)).toBe('TOKEN_INVALID');
    for (const wrong of [foreign, unsigned, otherUse, `${head}.${body}.AAAA`, 'x'])
      expect(await call(read, `Bearer ${wrong}`)).toBe('TOKEN_INVALID');
  });

  it('ends when it says so, also when it was used before', async () => {
    const token = await tokenFor(['read']);
    expect(await call(read, `Bearer ${token}`)).toBe('ok');
    await clock.advance(day - 2_000);
    expect(await call(read, `Bearer ${token}`)).toBe('ok');
    await clock.advance(4_000);
    expect(await call(read, `Bearer ${token}`)).toBe('TOKEN_INVALID');
  });

  it('ends when it or its name is revoked, and a later one of the name is valid', async () => {
    const [token, other] = [await tokenFor(['read']), await tokenFor(['read'])];
    const { jti: tokenId = '' } = decodeJwt(token);
    const ends = async (): Promise<string[]> => [
      await call(read, `Bearer ${token}`),
      await call(read, `Bearer ${other}`),
    ];
    expect(await ends()).toEqual(['ok', 'ok']);
    checks.revocations.set([{ name: '', tokenId, revokedAt: clock.now() }]);
    expect(await ends()).toEqual(['TOKEN_INVALID', 'ok']);
    checks.revocations.set([
      { name: 'app', tokenId: '', revokedAt: clock.now() },
      { name: 'app', tokenId: '', revokedAt: 1 },
    ]);
    expect(await ends()).toEqual(['TOKEN_INVALID', 'TOKEN_INVALID']);
    await clock.advance(1);
    expect(await call(read, `Bearer ${await tokenFor(['read'])}`)).toBe('ok');
    checks.revocations.set([]);
  });

  it('is checked with the keys that the folder has then', async () => {
    const next = await makeSigningKeys();
    const token = await tokenFor(['read'], next.secret);
    expect(await call(read, `Bearer ${token}`)).toBe('TOKEN_INVALID');
    writeFileSync(join(folder, 'keys.json'), JSON.stringify({ keys: [next.public] }));
    await clock.advance(31_000);
    expect(await call(read, `Bearer ${token}`)).toBe('ok');
    expect(await call(read, `Bearer ${await tokenFor(['read'])}`)).toBe('TOKEN_INVALID');
  });
});

it('accepts tokens of an identity provider, also while that is away', async () => {
  const provider = await makeSigningKeys();
  const server = createServer((_request, response) => response.end(JSON.stringify({ keys: [provider.public] })));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const own = await makeSigningKeys();
  const address = `http://127.0.0.1:${port}/keys`;
  writeFileSync(join(folder, 'keys.json'), JSON.stringify({ keys: [own.public], address }));
  await clock.advance(31_000);
  for (const keySet of [provider, own])
    expect(await call(read, `Bearer ${await tokenFor(['read'], keySet.secret)}`)).toBe('ok');
  await once(server.close(), 'close');
  await clock.advance(3_600_000);
  expect(await call(read, `Bearer ${await tokenFor(['read'], provider.secret)}`)).toBe('ok');
  writeFileSync(join(folder, 'keys.json'), JSON.stringify({ keys: [own.public] }));
  await clock.advance(31_000);
  expect(await call(read, `Bearer ${await tokenFor(['read'], provider.secret)}`)).toBe('TOKEN_INVALID');
});

it('does not start without keys, since it would let everyone in', () => {
  for (const content of ['', '{}', '{"keys":[]}', 'no', '{"address":"http://keys.example"}', '{"address":"keys"}']) {
    writeFileSync(join(folder, 'keys.json'), content);
    expect(() => new TokenChecks(folder, clock)).toThrow('access: ');
  }
});
