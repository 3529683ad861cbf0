import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Metadata } from '@grpc/grpc-js';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { TokenIssuer } from '../../../test/kit/token-issuer.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { makeSigningKeys, makeToken, type SigningKeys } from './signing.ts';
import { TokenChecks } from './token-checks.ts';
import { TokenKeys } from './token-keys.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-providers-'));
const clock = new VirtualClock();
const day = 86_400_000;
let own: SigningKeys;
let sso: TokenIssuer;

beforeAll(async () => {
  own = await makeSigningKeys();
  sso = await TokenIssuer.start(clock);
});
beforeEach(() => {
  sso.fault = undefined;
});
afterAll(async () => {
  await sso.stop();
  rmSync(folder, { recursive: true });
});

function write(members: object): string {
  writeFileSync(join(folder, 'keys.json'), JSON.stringify({ keys: [own.public], ...members }));
  return folder;
}

const usual = (): object => ({ name: 'sso', issuer: sso.issuer, audience: 'api', rolesClaim: 'roles' });
const keysWith = (change: object = {}): TokenKeys =>
  new TokenKeys(write({ providers: [{ ...usual(), ...change }] }), clock);
const anna = { sub: 'anna', aud: 'api', roles: ['read'] };
const seconds = (): number => Math.floor(clock.now() / 1_000);

/** Returns the name and the roles of a token, or why it is refused. */
function outcome(verified: Promise<{ name: string; grants: readonly string[] }>): Promise<string> {
  return verified.then(
    ({ name, grants }) => [name, ...grants].join(' '),
    (error: { reason: string; message: string }) => `${error.reason}: ${error.message}`,
  );
}
const verify = async (keys: TokenKeys, claims: object, alg = 'RS256'): Promise<string> =>
  outcome(keys.verify(await sso.sign(claims, { alg })));

describe('access tokens in the shape of', () => {
  const tenant = 'https://login.microsoftonline.com/aaaabbbb-0000-cccc-1111-dddd2222eeee/v2.0';
  it.each([
    {
      provider: 'Keycloak',
      settings: {
        issuer: 'https://id.example.com/realms/main',
        audience: 'lts',
        nameClaim: 'preferred_username',
        rolesClaim: 'resource_access.lts.roles',
        roleMap: { 'realm_access.roles': { 'on-call': ['operate'] }, groups: { '/shop/dev': 'submit:shop' } },
      },
      claims: {
        aud: ['lts', 'account'],
        sub: 'f1d2c3b4-0000-4000-8000-000000000001',
        typ: 'Bearer',
        azp: 'deploy',
        preferred_username: 'anna',
        realm_access: { roles: ['offline_access', 'on-call', 'administer'] },
        resource_access: { lts: { roles: ['read:shop'] }, account: { roles: ['view-profile', 'work'] } },
        groups: ['/shop/dev'],
      },
      expected: 'sso/anna operate read:shop submit:shop',
    },
    {
      provider: 'Auth0',
      settings: {
        issuer: 'https://example.eu.auth0.com/',
        audience: 'https://lts.example.com',
        rolesClaim: 'permissions',
        roleMap: { 'https://example.com/roles': { Operator: ['operate:shop'] }, scope: { 'jobs:write': ['submit'] } },
      },
      claims: {
        aud: ['https://lts.example.com', 'https://example.eu.auth0.com/userinfo'],
        sub: 'auth0|64f1c2',
        azp: 'Zx81',
        scope: 'openid jobs:write',
        permissions: ['read:billing', 'delete:users'],
        'https://example.com/roles': ['Operator'],
      },
      expected: 'sso/auth0|64f1c2 operate:shop read:billing submit',
    },
    {
      provider: 'Entra ID',
      settings: {
        issuer: tenant,
        audience: '00001111-aaaa-2222-bbbb-3333cccc4444',
        nameClaim: 'oid',
        roleMap: { roles: { 'Jobs.Submit': ['submit'] }, groups: { '93e8f556-8661-4955-87b6-890bc043c30f': ['read'] } },
      },
      claims: {
        aud: '00001111-aaaa-2222-bbbb-3333cccc4444',
        sub: 'HKZpfaHyWadeOouYlitjrI',
        oid: '690222be-ff1a-4d56-abd1-7e4f7d38e474',
        uti: 'fqiBqXLPj0eQa82S',
        ver: '2.0',
        roles: ['Jobs.Submit', 'administer'],
        groups: ['93e8f556-8661-4955-87b6-890bc043c30f'],
      },
      expected: 'sso/690222be-ff1a-4d56-abd1-7e4f7d38e474 read submit',
    },
    {
      provider: 'Okta',
      settings: {
        issuer: 'https://example.okta.com/oauth2/default',
        audience: 'api://default',
        roleMap: { groups: { 'LTS Admins': ['administer'] }, scp: { 'lts.work': ['work'] } },
      },
      claims: {
        aud: 'api://default',
        sub: 'anna@example.com',
        ver: 1,
        cid: '0oab',
        uid: '00u5',
        scp: ['openid', 'lts.work'],
        groups: ['Everyone', 'LTS Admins', 'constructor'],
      },
      expected: 'sso/anna@example.com administer work',
    },
    {
      provider: 'Kubernetes',
      settings: {
        issuer: 'https://kubernetes.default.svc.cluster.local',
        audience: 'lts',
        roleMap: {
          sub: { 'system:serviceaccount:shop:worker': ['work:shop'] },
          'kubernetes.io.namespace': { shop: ['read:shop'], billing: ['read:billing'] },
        },
      },
      claims: {
        aud: ['lts'],
        sub: 'system:serviceaccount:shop:worker',
        'kubernetes.io': { namespace: 'shop', pod: { name: 'worker-0' }, serviceaccount: { name: 'worker' } },
      },
      expected: 'sso/system:serviceaccount:shop:worker read:shop work:shop',
    },
  ])('$provider get the roles of the settings, and only from their issuer', async ({ settings, claims, expected }) => {
    for (const source of [{ address: sso.address }, { keys: sso.keys }]) {
      const keys = new TokenKeys(write({ providers: [{ name: 'sso', ...source, ...settings }] }), clock);
      expect(await verify(keys, { ...claims, iss: settings.issuer })).toBe(expected);
      // Tenants of one provider can share its keys.
      expect(await verify(keys, { ...claims, iss: `${settings.issuer}2` })).toMatch(/^TOKEN_INVALID.*has the issuer/);
      expect(await verify(keys, { ...claims, iss: settings.issuer, aud: 'shop' })).toMatch(/audience is "shop"/);
    }
  });
});

describe('a token of a provider', () => {
  it.each(['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512'])(
    'can be signed with %s',
    async (alg) => expect(await verify(keysWith(), anna, alg)).toBe('sso/anna read'),
  );

  it('need not name its key', async () => {
    const former = sso.keys;
    sso.rotate();
    const token = await sso.sign(anna, { withKeyId: false });
    expect(await outcome(keysWith({ keys: [...former, ...sso.keys] }).verify(token))).toBe('sso/anna read');
  });

  it('may come from a clock that differs by up to a minute', async () => {
    const keys = keysWith();
    expect(await verify(keys, { ...anna, iat: seconds() + 50, nbf: seconds() + 50 })).toBe('sso/anna read');
    expect(await verify(keys, { ...anna, exp: seconds() - 50 })).toBe('sso/anna read');
    expect(await verify(keys, { ...anna, nbf: seconds() + 70 })).toContain('compare the clocks');
    expect(await verify(keys, { ...anna, exp: seconds() - 70 })).toContain('it has expired');
    expect(await verify(keys, { ...anna, exp: undefined })).toMatch(/^TOKEN_INVALID/);
  });

  it('cannot pass for one of the cluster, of a session or of another provider', async () => {
    const other = { ...usual(), name: 'other', issuer: 'https://other.example', keys: [own.public] };
    const keys = new TokenKeys(write({ providers: [usual(), other] }), clock);
    keys.setSessionKeys([(await makeSigningKeys()).public]);
    for (const iss of [undefined, 'lts-login', 'https://other.example'])
      expect(await verify(keys, { ...anna, aud: ['api', 'lts'], iss })).toMatch(/^TOKEN_INVALID/);
  });

  it('counts neither for the name nor for roles with an address that the provider has not verified', async () => {
    const keys = keysWith({ nameClaim: 'email', roleMap: { email: { 'boss@example.com': ['administer'] } } });
    const claims = { ...anna, email: 'boss@example.com' };
    expect(await verify(keys, { ...claims, email_verified: true })).toBe('sso/boss@example.com administer read');
    expect(await verify(keys, { ...claims, email_verified: false })).toBe('sso/anna read');
    expect(await verify(keys, { ...anna, sub: 'a\nb' })).toContain('control characters');
  });

  it('is refused in calls if it is an ID token', async () => {
    const keys = keysWith({ clientId: 'console' });
    for (const change of [{ aud: 'console' }, { aud: ['console', 'api'] }, { typ: 'ID' }, { at_hash: 'x' }])
      expect(await verify(keys, { ...anna, ...change })).toContain('it is an ID token');
    expect(await verify(keysWith({ clientId: 'console', audience: undefined }), anna)).toContain(
      'no audience for calls',
    );
  });

  it('is taken for a login only if it is a fresh ID token of the console', async () => {
    const keys = keysWith({ clientId: 'console' });
    const logIn = async (change: object): Promise<string> =>
      outcome(keys.verifyIdToken(await sso.sign({ ...anna, aud: 'console', nonce: 'n', ...change })));
    expect(await logIn({})).toBe('sso/anna read');
    expect(await logIn({ aud: ['console', 'api'], azp: 'console' })).toBe('sso/anna read');
    const wrong = [
      { aud: 'api' },
      { aud: 'api', azp: 'console' },
      { aud: ['console', 'shop'] },
      { azp: 'shop' },
      { nonce: undefined },
      { iat: seconds() - 400 },
      { iat: undefined },
      { picture: 'x'.repeat(50_000) },
      { iss: 'https://other.example' },
    ];
    for (const change of wrong)
      expect([change, await logIn(change)]).toEqual([change, expect.stringMatching(/^LOGIN_FAILED/)]);
  });

  it.each([
    [{ realm_access: { roles: ['read'] } }, 'the claim roles is missing, but it has realm_access.roles'],
    [{ roles: ['Reader'] }, 'the claim roles gives none'],
    [{ _claim_names: { groups: 'src1' } }, 'has left its groups out'],
  ])('without a role is told where its roles may be: %j', async (claims, hint) => {
    for (const members of [{ providers: [{ ...usual(), audience: 'lts' }] }, { address: sso.address }]) {
      const metadata = new Metadata();
      metadata.set('authorization', `Bearer ${await sso.sign({ sub: 'anna', aud: 'lts', ...claims })}`);
      const call = { metadata, getPath: () => '/lts.v1.AdminService/ListQueues' };
      await expect(new TokenChecks(write(members), clock).authorize(call)).rejects.toMatchObject({
        reason: 'NOT_PERMITTED',
        message: expect.stringContaining(hint),
      });
    }
  });
});

describe('the keys of a provider', () => {
  it('are asked for once in ten seconds while it is away, and its tokens are not called invalid', async () => {
    sso.fault = { status: 503, body: 'maintenance' };
    const keys = keysWith();
    const before = sso.requests;
    for (let call = 0; call < 20; call++)
      expect(await verify(keys, anna, 'ES256')).toMatch(/^PROVIDER_UNAVAILABLE.*HTTP 503/);
    expect(sso.requests - before).toBe(1);
    expect(keys.warnings()).toMatchObject([{ reason: 'PROVIDER_UNAVAILABLE' }]);
    const token = await makeToken(own.secret, { name: 'app', roles: ['read'], now: clock.now(), validMs: day });
    expect(await outcome(keys.verify(token))).toBe('app read');
    sso.fault = undefined;
    await clock.advance(10_000);
    expect(await verify(keys, anna)).toBe('sso/anna read');
    expect(keys.warnings()).toEqual([]);
  });

  it('follow a rotation, and stay while it answers nonsense', async () => {
    const keys = keysWith();
    const former = await sso.sign(anna);
    expect(await outcome(keys.verify(former))).toBe('sso/anna read');
    sso.rotate();
    await clock.advance(10_000);
    expect(await verify(keys, anna)).toBe('sso/anna read');
    expect(await outcome(keys.verify(former))).toMatch(/^TOKEN_INVALID/);
    for (const body of ['<html>', 'null', '{"issuer":"https://other.example"}', ' '.repeat(2_000_000)]) {
      sso.fault = { status: 200, body };
      await clock.advance(10_000);
      expect(await outcome(keys.verify(former))).toMatch(/^PROVIDER_UNAVAILABLE/);
      expect(await verify(keys, anna)).toBe('sso/anna read');
    }
  });

  it('still count at the top of the file, with a warning that no issuer is checked', async () => {
    for (const members of [{ address: sso.address }, { keys: sso.keys }]) {
      const keys = new TokenKeys(write(members), clock);
      expect(await verify(keys, { ...anna, aud: 'lts' })).toBe('anna read');
      expect(keys.warnings()).toMatchObject([{ reason: 'ISSUER_UNCHECKED' }]);
    }
  });
});

describe('keys.json', () => {
  it('stays as it was while it has a typo, with a warning', async () => {
    const keys = keysWith();
    writeFileSync(join(folder, 'keys.json'), '{"keys": [}');
    await clock.advance(31_000);
    expect(await verify(keys, anna)).toBe('sso/anna read');
    expect(keys.warnings()).toMatchObject([{ reason: 'ACCESS_FILE_INVALID' }]);
    write({ provider: [usual()] });
    await clock.advance(31_000);
    expect(keys.warnings()).toMatchObject([{ message: expect.stringContaining('without effect: provider') }]);
  });

  it.each([
    [{ audiance: 'x' }, 'providers[0]: Unrecognized key: "audiance"'],
    [{ issuer: undefined }, 'providers[0].issuer'],
    [{ issuer: 'http://id.example.com' }, 'its issuer is not an https address'],
    [{ address: 'http://id.example.com/keys' }, 'providers[0].address'],
    [{ name: 'a/b' }, 'providers[0].name'],
    [{ clientId: 'api' }, 'audience and clientId must differ'],
    [{ audience: undefined }, 'give audience'],
    [{ rolesClaim: undefined }, 'give rolesClaim or roleMap'],
    [{ roleMap: { groups: { dev: ['admin'] } } }, 'providers[0].roleMap.groups.dev[0]'],
    [{ keys: [{ kty: 'EC', crv: 'P-256', x: 'AA' }] }, 'it is not a public key'],
  ])('is refused at the start with %j', (change, why) => expect(() => keysWith(change)).toThrow(why));
});

it('a session is not called invalid by a server that has yet to learn its key', async () => {
  const login = await makeSigningKeys();
  const content = { name: 'anna', roles: ['read'], now: clock.now(), validMs: day, issuer: 'lts-login' };
  const [keys, token] = [keysWith(), await makeToken(login.secret, content)];
  expect(await outcome(keys.verify(token))).toMatch(/^NO_TRACKER/);
  keys.setSessionKeys([login.public]);
  expect(await outcome(keys.verify(token))).toBe('anna read');
});
