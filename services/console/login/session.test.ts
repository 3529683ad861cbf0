import { beforeEach, expect, it } from 'vitest';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import type { Gateway } from '../rpc/gateway.ts';
import { Callers } from './callers.ts';
import { Proxies } from './proxies.ts';
import { Sessions } from './session.ts';

const hour = 3_600_000;
const firefox = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0';

const proxies = new Proxies(['192.0.2.128/25', '2001:db8::/32']);
let clock: VirtualClock;
let calls: string[];
let isAway: boolean;
let sessions: Sessions;

/** A token of a login that ends in 12 hours. Nobody checks its signature here. */
function newToken(): string {
  const claims = { sub: 'anna', iss: 'lts-login', exp: (clock.now() + 12 * hour) / 1_000, roles: ['read'] };
  return ['{}', JSON.stringify(claims), 'x'].map((part) => Buffer.from(part).toString('base64url')).join('.');
}

/** The answers of LogIn and RenewSession have the same fields, and that of EndSession has none. */
const answer = (path: string): Buffer => {
  calls.push(path.split('/').at(-1) ?? '');
  if (isAway) throw new LtsError('NO_TRACKER', 'away');
  return contract.UserService.service.LogIn.responseSerialize({ token: newToken() });
};

beforeEach(() => {
  clock = new VirtualClock();
  calls = [];
  isAway = false;
  const gateway = {
    call: async (path: string) => (path.endsWith('GetCluster') ? Buffer.alloc(0) : answer(path)),
    logIn: async (request: Buffer, address: string) => {
      calls.push(`${request.toString('latin1').replaceAll(/[^ -~]/g, '|')} ${address}`);
      return answer('/lts.v1.UserService/LogIn');
    },
  } as unknown as Gateway;
  sessions = new Sessions({ gateway, callers: new Callers(gateway, clock, true), proxies, clock }, '/');
});

const cookieOf = (response: Response): string =>
  /__Host-lts=([^;]*)/.exec(response.headers.get('set-cookie') ?? '')?.[1] ?? '';

const ask = async (method: string, token = '', body?: object, env: object = {}): Promise<Response> =>
  sessions.routes().request(
    '/',
    {
      method,
      headers: {
        cookie: `__Host-lts=${token}`,
        'user-agent': firefox,
        'x-forwarded-for': '10.6.6.6, 10.0.0.7, 192.0.2.129',
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    },
    env,
  );

it('renews the token of a browser that is used, and keeps the present one while no tracker answers', async () => {
  const first = newToken();
  expect(cookieOf(await ask('GET', first))).toBe(first);
  await clock.advance(hour);
  isAway = true;
  expect(cookieOf(await ask('GET', first))).toBe(first);
  isAway = false;
  const second = cookieOf(await ask('GET', first));
  expect(second).not.toBe(first);
  expect(cookieOf(await ask('GET', second))).toBe(second);
  expect(calls).toEqual(['RenewSession', 'RenewSession']);
});

it('logs in with a password, says for which browser, and ends the session at the logout', async () => {
  const from = (remoteAddress: string): object => ({ incoming: { socket: { remoteAddress } } });
  const given = { name: 'anna', password: 'correct horse' };
  const response = await ask('POST', '', given, from('192.0.2.1'));
  expect(await response.json()).toMatchObject({ name: 'anna', login: true, isPerson: true });
  // Only proxies that are known may name another address.
  for (const proxy of ['::ffff:127.0.0.1', '192.0.2.200', '2001:db8::7']) await ask('POST', '', given, from(proxy));
  const asked = calls.filter((call) => call.includes('correct horse'));
  expect(asked.map((call) => call.split(' ').at(-1))).toEqual(['192.0.2.1', '10.0.0.7', '10.0.0.7', '10.0.0.7']);
  expect(asked[0]).toContain('Firefox, Linux');
  expect((await ask('DELETE', cookieOf(response))).status).toBe(204);
  expect(calls.at(-1)).toBe('EndSession');
});

it('keeps a token of more than 4 kB in several cookies, and refuses one that no browser can send', async () => {
  const withGroups = (count: number): string => `${newToken()}${'g'.repeat(40 * count)}`;
  const cookies = (await ask('POST', '', { token: withGroups(200) })).headers.getSetCookie();
  expect(cookies.map((cookie) => cookie.length <= 4_096)).toEqual([true, true, true]);
  const cookie = cookies.map((each) => each.split(';')[0]).join('; ');
  const again = await sessions.routes().request('/', { headers: { cookie } });
  expect(again.headers.getSetCookie()).toEqual(cookies);
  const body = JSON.stringify({ token: newToken() });
  const shorter = await sessions.routes().request('/', { method: 'POST', headers: { cookie }, body });
  expect(shorter.headers.getSetCookie().map((each) => each.includes('Max-Age=0'))).toEqual([false, true, true]);
  const refusing = sessions.routes().onError((error, context) => context.text(error.message, 400));
  const refused = await refusing.request('/', { method: 'POST', body: JSON.stringify({ token: withGroups(300) }) });
  expect(await refused.text()).toContain('more than 11,700 characters');
});
