// System parts: none.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { OpenSession } from '../../services/job-tracker/access/users/sessions.ts';
import { type Users, wireUsers } from '../../services/job-tracker/access/users/wire-users.ts';
import { unverifiedClaims } from '../../shared/access/tokens/claims.ts';
import type { Requester } from '../../shared/access/passed-caller.ts';
import { TokenChecks } from '../../shared/access/tokens/token-checks.ts';
import { silentLogger } from '../../shared/log/logger.ts';
import { TokenIssuer } from '../kit/token-issuer.ts';
import { VirtualClock } from '../kit/virtual-clock.ts';
import { MemoryUsers, userStoreOf } from '../simulation/store/memory-users.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-sessions-'));
const clock = new VirtualClock();
const hour = 3_600_000;
const origin = { address: '192.0.2.1:5000', device: 'Firefox' };
const admin: Requester = { name: 'admin', tokenId: 't', administers: true, address: origin.address };
let sso: TokenIssuer;
let users: Users;
let nonces = 0;

beforeAll(async () => {
  sso = await TokenIssuer.start(clock);
  const provider = { name: 'sso', issuer: sso.issuer, clientId: 'console', rolesClaim: 'roles' };
  writeFileSync(join(folder, 'keys.json'), JSON.stringify({ providers: [provider] }));
});
beforeEach(async () => {
  const memory = new MemoryUsers();
  const store = { users: userStoreOf(memory) };
  const tokens = new TokenChecks(folder, clock);
  users = wireUsers({
    store,
    clock,
    log: silentLogger,
    revoked: { refresh: async () => undefined },
    access: { tokens },
  });
  await users.loginKeys.follow(tokens);
});
afterAll(async () => {
  await sso.stop();
  rmSync(folder, { recursive: true });
});

const idToken = (...roles: string[]): Promise<string> =>
  sso.sign({ sub: 'anna', aud: 'console', nonce: String(nonces++), roles }, { alg: 'ES256' });
const logIn = async (...roles: string[]): Promise<OpenSession> =>
  users.providerLogins.logIn(await idToken(...roles), origin);
const askerOf = ({ session }: OpenSession): Requester => ({
  ...admin,
  name: session.name,
  tokenId: session.id,
  administers: false,
});
const open = async (): Promise<string[]> => (await users.sessions.list(admin, true)).map(({ id }) => id).toSorted();
const idsOf = (...all: OpenSession[]): string[] => all.map(({ session }) => session.id).toSorted();

/** Returns the token with the other valid ECDSA signature (r, n − s), which needs no key. */
function withTwinSignature(token: string): string {
  const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
  const at = token.lastIndexOf('.') + 1;
  const hex = Buffer.from(token.slice(at), 'base64url').toString('hex');
  const twin = hex.slice(0, 64) + (order - BigInt(`0x${hex.slice(64)}`)).toString(16).padStart(64, '0');
  return token.slice(0, at) + Buffer.from(twin, 'hex').toString('base64url');
}

describe('a login through a provider', () => {
  it('works once for an ID token: not at the same moment, after the logout, with another signature or later', async () => {
    const token = await idToken('read');
    const both = await Promise.allSettled([1, 2].map(() => users.providerLogins.logIn(token, origin)));
    const opened = both.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    expect(await open()).toEqual(idsOf(...opened));
    expect(opened).toHaveLength(1);
    for (const session of opened) await users.sessions.end(askerOf(session), '');
    for (const again of [token, withTwinSignature(token)])
      await expect(users.providerLogins.logIn(again, origin)).rejects.toThrow('used before');
    await clock.advance(400_000);
    await expect(users.providerLogins.logIn(token, origin)).rejects.toThrow('the ID token is not valid');
  });

  it('ends after 12 hours, however much it is used', async () => {
    const first = await logIn('read');
    const endsAt = clock.now() + 12 * hour;
    await clock.advance(11 * hour);
    const { token } = await users.sessions.renew(askerOf(first));
    expect(unverifiedClaims(token)).toMatchObject({
      sub: 'sso/anna',
      roles: ['read'],
      exp: Math.floor(endsAt / 1_000),
    });
    await clock.advance(hour);
    await expect(users.sessions.renew(askerOf(first))).rejects.toMatchObject({ reason: 'NOT_FOUND' });
  });

  it('ends the other sessions of its user if the roles have changed or are gone', async () => {
    const used = await idToken('administer');
    const same = await Promise.all([users.providerLogins.logIn(used, origin), logIn('administer')]);
    expect(await open()).toEqual(idsOf(...same));
    const lowered = await logIn('read');
    await expect(users.providerLogins.logIn(used, origin)).rejects.toThrow('used before');
    expect(await open()).toEqual(idsOf(lowered));
    await expect(logIn()).rejects.toThrow('sso/anna may not log in');
    expect(await open()).toEqual([]);
  });

  it('is refused with more roles than a browser can keep, and more than 30 times a minute', async () => {
    const many = Array.from({ length: 400 }, (_, at) => `operate:group-${at}`);
    await expect(logIn(...many)).rejects.toThrow('more than 5,000 characters');
    for (let login = 1; login < 30; login++) await logIn('read');
    await expect(logIn('read')).rejects.toMatchObject({ reason: 'TOO_MANY_CALLS' });
  });
});

it('a person with a password shares nothing with a token or a provider’s user of her name', async () => {
  const password = 'correct horse';
  await users.accounts.set({ name: 'anna', password, roles: ['administer'], mustBeNew: true });
  const local = await users.sessions.logIn({ name: 'anna', password, device: '' }, origin.address);
  const outside = await logIn('read');
  const token = { ...admin, name: 'anna', administers: false };
  for (const [asker, own] of [
    [token, []],
    [askerOf(outside), idsOf(outside)],
  ] as const) {
    expect((await users.sessions.list(asker, false)).map(({ id }) => id)).toEqual(own);
    await expect(users.sessions.end(asker, local.session.id)).rejects.toMatchObject({ reason: 'NOT_FOUND' });
  }
  expect(await users.accounts.list()).toMatchObject([{ name: 'anna', roles: 'administer' }]);
  const takeOver = { name: 'sso/anna', password, roles: [], mustBeNew: false };
  await expect(users.accounts.set(takeOver)).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
  await expect(users.sessions.logIn({ ...takeOver, device: '' }, origin.address)).rejects.toMatchObject({
    reason: 'LOGIN_FAILED',
  });
  await users.accounts.delete('sso/anna');
  expect(await open()).toEqual(idsOf(local));
});
