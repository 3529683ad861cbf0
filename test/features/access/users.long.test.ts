import { copyFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, Metadata } from '@grpc/grpc-js';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { unverifiedClaims } from '../../../shared/access/tokens/claims.ts';
import { toLtsError } from '../../../shared/errors/lts-error.ts';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { openForwardingClient } from '../../../shared/grpc/channel.ts';
import { methodAt } from '../../../shared/grpc/contract.ts';
import type { ListSessionsResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListSessionsResponse.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../kit/eventually.ts';
import { editKeyFiles } from '../../kit/key-file.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { storesFor } from '../../kit/sized.ts';
import { TokenIssuer } from '../../kit/token-issuer.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-people-'));
const access = join(folder, 'access');
const password = 'correct horse';
let server: Postgres | undefined;
let services: ServiceProcess[] = [];
let clients: Client[] = [];
let sso: TokenIssuer;

beforeAll(async () => {
  await lts(['access', 'init', '--dir', access]);
  sso = await TokenIssuer.start(systemClock);
  const roleMap = { groups: { shop: ['work:shop', 'read'] } };
  editKeyFiles(access, {
    providers: [{ name: 'sso', issuer: sso.issuer, audience: 'api', clientId: 'console', roleMap }],
  });
});
afterEach(() => {
  for (const service of services) service.kill();
  for (const client of clients) client.close();
  [services, clients] = [[], []];
});
afterAll(async () => {
  await server?.stop();
  await sso.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Calls a method with a token. Resolves with the answer, or with the reason of the failure. */
type Call = <T extends object>(method: string, request: object, token?: string) => Promise<T & { reason?: string }>;

function callerAt(address: string): Call {
  const client = openForwardingClient(address, join(access, 'admin'));
  clients.push(client);
  return (path, request, token) => {
    const method = methodAt(`/lts.v1.${path}`);
    if (method === undefined) throw new Error(`the contract has no ${path}`);
    const metadata = new Metadata();
    if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
    const { requestSerialize: write, responseDeserialize: read } = method;
    const options = { deadline: systemClock.now() + 60_000 };
    return new Promise((resolve) => {
      client.makeUnaryRequest(method.path, write, read, request, metadata, options, (error, answer) =>
        resolve((error === null ? answer : { reason: toLtsError(fromGrpcError(error)).reason }) as never),
      );
    });
  };
}

it.each(storesFor('sqlite'))(
  'people log in with a password or through a provider, and their sessions outlive a killed tracker, on %s',
  async (store) => {
    if (store === 'postgres') server = await startPostgres();
    const tracker = `127.0.0.1:${await lastingPort()}`;
    const stored =
      store === 'sqlite'
        ? ['--data-dir', join(folder, store)]
        : ['--store', store, '--postgres-url', server?.url ?? ''];
    const start = async (words: string[]): Promise<string> => {
      const service = new ServiceProcess(words);
      services.push(service);
      return service.address();
    };
    const trackerWords = ['job-tracker', '--listen', tracker, '--access', join(access, 'tracker'), ...stored];
    await start(trackerWords);
    const gateway = await start([
      ...['job-client', '--listen', '127.0.0.1:0', '--trackers', tracker, '--access', join(access, 'gateway')],
      ...['--data-dir', join(folder, `${store}-gateway`)],
    ]);
    const call = callerAt(gateway);
    const command = (words: string[], input = ''): ReturnType<typeof lts> =>
      lts([...words, '--target', gateway, '--timeout', '60s'], { input: `${input}\n` });
    const byAdmin = ['--access', join(access, 'admin')];
    const roles = ['--role', 'operate:shop', '--role', 'read'];
    expect(await command(['user', 'add', 'anna', ...roles, ...byAdmin], password)).toMatchObject({ code: 0 });
    expect((await command(['user', 'list', ...byAdmin])).out).toContain('operate:shop, read');

    expect(await call('UserService/LogIn', { name: 'anna', password: 'wrong horse' })).toEqual({
      reason: 'LOGIN_FAILED',
    });
    expect(await call('UserService/LogIn', { name: 'nobody', password })).toEqual({ reason: 'LOGIN_FAILED' });
    const own = join(folder, `${store}-anna`);
    mkdirSync(own);
    copyFileSync(join(access, 'admin/ca.crt'), join(own, 'ca.crt'));
    expect(await command(['login', '--name', 'anna', '--out', own], password)).toMatchObject({ code: 0 });
    expect(await command(['queue', 'list', '--access', own])).toMatchObject({ code: 0 });
    const token = readFileSync(join(own, 'token'), 'utf8').trim();
    expect(await call('UserService/ListUsers', {}, token)).toEqual({ reason: 'NOT_PERMITTED' });

    const idToken = await sso.sign({ sub: 'anna', aud: 'console', nonce: store, groups: ['shop'] });
    expect(await call('AdminService/GetCluster', {}, idToken)).toEqual({ reason: 'TOKEN_INVALID' });
    const { token: outside } = await call<{ token: string }>('UserService/ExchangeIdToken', { id_token: idToken });
    const make = ['token', 'create', '--authority', join(access, 'authority'), '--name', 'anna', '--role', 'read'];
    const namesake = (await lts(make)).out.trim();
    const ending = { session_id: unverifiedClaims(token)?.['jti'] };
    for (const other of [namesake, outside])
      expect(await call('UserService/EndSession', ending, other)).toEqual({ reason: 'NOT_FOUND' });

    // A worker whose token comes from the provider, as in a pod of Kubernetes.
    const pod = join(folder, `${store}-pod`);
    cpSync(join(access, 'worker'), pod, { recursive: true });
    writeFileSync(join(pod, 'token'), await sso.sign({ sub: 'pod', aud: 'api', groups: ['shop'] }));
    const agent = ['agent', '--group', 'shop', '--node-id', 'pod-1', '--trackers', tracker, '--access', pod];
    services.push(new ServiceProcess([...agent, '--data-dir', pod]));
    await eventually(async () => (await command(['node', 'list', '--access', pod])).out.includes('pod-1'));

    // While the only tracker is away, the gateway still knows who calls, and what they may do.
    services[0]?.kill();
    const nonsense = await call('AdminService/GetCluster', {}, `${token}x`);
    expect(nonsense).toEqual({ reason: 'TOKEN_INVALID' });
    expect(await call('UserService/DeleteUser', { name: 'anna' }, token)).toEqual({ reason: 'NOT_PERMITTED' });
    await start(trackerWords);
    const direct = callerAt(tracker);
    const { sessions } = await eventually(async () => {
      const answer = await direct<ListSessionsResponse__Output>('UserService/ListSessions', {}, token);
      return answer.reason === undefined ? answer : undefined;
    });
    expect(sessions).toEqual([expect.objectContaining({ name: 'anna', address: '127.0.0.1', is_current: true })]);

    expect(await direct('UserService/ExchangeIdToken', { id_token: idToken })).toEqual({ reason: 'LOGIN_FAILED' });
    expect(await call('UserService/RenewSession', {}, outside)).toMatchObject({ session: { name: 'sso/anna' } });
    expect(await command(['user', 'remove', 'sso/anna', ...byAdmin])).toMatchObject({ code: 0 });
    expect(await call('AdminService/GetCluster', {}, outside)).toEqual({ reason: 'TOKEN_INVALID' });

    expect((await call('UserService/EndSession', {}, token)).reason).toBeUndefined();
    for (const at of [call, direct])
      expect(await at('AdminService/GetCluster', {}, token)).toEqual({ reason: 'TOKEN_INVALID' });

    const audit = await command(['audit', 'list', ...byAdmin, '-o', 'json']);
    const rows = JSON.parse(audit.out) as { method: string; caller: string; reason: string }[];
    expect(rows.filter(({ reason }) => reason === '').map(({ method, caller }) => `${method} ${caller}`)).toEqual([
      'EndSession anna',
      'DeleteUser admin',
      'LogIn sso/anna',
      'LogIn anna',
      'SetUser admin',
    ]);
    for (const secret of [password, idToken.slice(0, 200)]) expect(audit.out).not.toContain(secret);
  },
);
