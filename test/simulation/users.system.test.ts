import { decodeJwt } from 'jose';
import { beforeEach, expect, it } from 'vitest';
import type { Requester } from '../../shared/access/passed-caller.ts';
import { toLtsError } from '../../shared/errors/lts-error.ts';
import { silentLogger } from '../../shared/log/logger.ts';
import { LoginKeys } from '../../services/job-tracker/access/users/login-keys.ts';
import { PasswordCheck } from '../../services/job-tracker/access/users/password-check.ts';
import { Passwords } from '../../services/job-tracker/access/users/passwords.ts';
import { UserAccounts } from '../../services/job-tracker/access/users/user-accounts.ts';
import { Sessions } from '../../services/job-tracker/access/users/sessions.ts';
import { VirtualClock } from '../kit/virtual-clock.ts';
import { MemoryUsers, userStoreOf } from './store/memory-users.ts';

const hour = 3_600_000;
const password = 'correct horse';
/** Each connection has another port. */
let port = 40_000;
const from = (host: number): string => `10.0.0.${host}:${port++}`;
const admin: Requester = { name: 'admin', tokenId: '', administers: true, address: from(1) };

let clock: VirtualClock;
let accounts: UserAccounts;
let sessions: Sessions;
beforeEach(async () => {
  clock = new VirtualClock();
  const memory = new MemoryUsers();
  const users = userStoreOf(memory);
  const parts = { store: { users }, clock, log: silentLogger, revoked: { refresh: async () => undefined } };
  const loginKeys = new LoginKeys(parts);
  await loginKeys.follow({ setSessionKeys: () => undefined });
  // Hashes at the usual cost would take minutes here.
  const all = { ...parts, loginKeys, passwordCheck: new PasswordCheck(parts, new Passwords(2)) };
  accounts = new UserAccounts(all);
  sessions = new Sessions(all);
  await accounts.set({ name: 'anna', password, roles: ['read', 'operate:shop'], mustBeNew: true });
});

const logIn = (given: { name?: string; password?: string } = {}, host = 1): ReturnType<Sessions['logIn']> =>
  sessions.logIn({ name: 'anna', password, device: 'Firefox, Linux', ...given }, from(host));

/** How something ends: ok, or the reason and the message. */
async function endOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'ok',
    (error: unknown) => `${toLtsError(error).reason}: ${toLtsError(error).message}`,
  );
}

const asAnna = async (host = 1): Promise<Requester> => {
  const { session } = await logIn({}, host);
  return { name: 'anna', tokenId: session.id, administers: false, address: from(host) };
};

it('a session ends after 12 hours without use, and after 7 days in any case', async () => {
  const anna = await asAnna();
  let { endsAt } = (await sessions.list(anna, false))[0] ?? { endsAt: 0 };
  const began = clock.now();
  expect(endsAt - began).toBe(12 * hour);
  while (clock.now() + 11 * hour < began + 7 * 24 * hour) {
    await clock.advance(11 * hour);
    const { token, session } = await sessions.renew(anna);
    endsAt = session.endsAt;
    // Revoking the tokens of a name ends sessions from before, so a new token has the time of the login.
    expect(decodeJwt(token)).toMatchObject({ sub: 'anna', jti: anna.tokenId, iat: began / 1_000, exp: endsAt / 1_000 });
  }
  expect(endsAt).toBe(began + 7 * 24 * hour);
  await clock.advance(11 * hour);
  expect(await endOf(sessions.renew(anna))).toContain('NOT_FOUND');

  const other = await asAnna();
  await clock.advance(13 * hour);
  expect(await sessions.list(other, false)).toEqual([]);
});

it('a change of a person ends the sessions, but not the one in which people change their own password', async () => {
  const [desk, phone] = [await asAnna(1), await asAnna(2)];
  await accounts.changePassword(desk, password, 'another horse');
  expect((await sessions.list(admin, true)).map(({ id }) => id)).toEqual([desk.tokenId]);
  expect(await endOf(sessions.renew(phone))).toContain('NOT_FOUND');
  expect(await endOf(logIn())).toContain('LOGIN_FAILED');
  await accounts.set({ name: 'anna', password: '', roles: ['operate:shop', 'read'], mustBeNew: false });
  expect(await endOf(sessions.renew(desk))).toBe('ok');
  const change = { name: 'anna', password: '', roles: ['read'], mustBeNew: false };
  await expect(accounts.set({ ...change, expectedRoles: ['administer'] })).rejects.toThrow('has just changed');
  await accounts.set({ ...change, expectedRoles: ['read', 'operate:shop'] });
  expect(await endOf(sessions.renew(desk))).toContain('NOT_FOUND');
  const { token } = await logIn({ password: 'another horse' });
  expect(decodeJwt(token)).toMatchObject({ roles: ['read'] });
  await accounts.delete('anna');
  expect(await sessions.list(admin, true)).toEqual([]);
  expect(await endOf(logIn({ password: 'another horse' }, 3))).toContain('LOGIN_FAILED');
});

it('people see and end their own sessions only, and administrators all', async () => {
  await accounts.set({ name: 'ben', password, roles: ['read'], mustBeNew: true });
  const anna = await asAnna();
  const ben = (await logIn({ name: 'ben' })).session;
  expect((await sessions.list(anna, false)).map(({ name }) => name)).toEqual(['anna']);
  expect(await endOf(sessions.list(anna, true))).toContain('NOT_PERMITTED');
  expect(await endOf(sessions.end(anna, ben.id))).toContain('NOT_FOUND');
  expect(await endOf(sessions.end(admin, ben.id))).toBe('ok');
  expect(await endOf(sessions.end(anna, ''))).toBe('ok');
  expect(await sessions.list(admin, true)).toEqual([]);
});

it('nobody can guess faster than 5 times a minute, and the answer does not say which names exist', async () => {
  const wrong = 'LOGIN_FAILED: the name or the password is wrong';
  for (let host = 1; host <= 5; host++) expect(await endOf(logIn({ password: 'wrong horse' }, host))).toBe(wrong);
  expect(await endOf(logIn({}, 6))).toBe('TOO_MANY_CALLS: too many tries to log in with this name; try again in 60 s');
  for (let i = 1; i <= 5; i++) expect(await endOf(logIn({ name: `nobody-${i}` }, 9))).toBe(wrong);
  expect(await endOf(logIn({ name: 'nobody' }, 9))).toContain('from this address');
  await clock.advance(60_001);
  expect(await endOf(logIn({}, 9))).toBe('ok');
});

it('many people can log in from one address', async () => {
  for (let i = 0; i < 8; i++) {
    await accounts.set({ name: `p${i}`, password, roles: ['read'], mustBeNew: true });
    expect(await endOf(logIn({ name: `p${i}` }))).toBe('ok');
  }
});

it.each([
  [{ name: '' }, 'a name begins with'],
  [{ name: 'a b' }, 'a name begins with'],
  [{ name: 'x'.repeat(129) }, 'a name begins with'],
  [{ name: 'a\u202Eb' }, 'a name begins with'],
  [{ name: 'anna' }, 'there is a person anna already'],
  [{ password: '' }, 'give a password and roles'],
  [{ roles: [] }, 'give a password and roles'],
  [{ password: 'too short' }, '10 to 256 characters'],
  [{ password: 'x'.repeat(257) }, '10 to 256 characters'],
  [{ name: 'wang.xiaoming', password: 'Wang.Xiaoming' }, 'the password is the name'],
  [{ roles: ['king'] }, '"king" is not a role'],
  [{ roles: ['read:'] }, '"read:" is not a role'],
  [{ roles: ['read', 'read shop'] }, '"read shop" is not a role'],
  [{ roles: Array.from({ length: 200 }, (_, i) => `read:g${i}`) }, 'more than 1800 characters'],
])('a person %j is refused with a reason', async (change, why) => {
  const given = { name: 'new', password, roles: ['read'], mustBeNew: true, ...change };
  const end = await endOf(accounts.set(given));
  expect(end).toContain('INVALID_ARGUMENT');
  expect(end).toContain(why);
  expect((await accounts.list()).map(({ name }) => name)).toEqual(['anna']);
});

it('a login with texts past the limits is refused before any work', async () => {
  expect(await endOf(logIn({ name: '' }))).toContain('give a name and a password');
  expect(await endOf(logIn({ password: 'x'.repeat(1_025) }))).toContain('more than 1024 characters');
});
