import { pbkdf2 } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { promisify } from 'node:util';
import { Metadata } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { eventually } from '../../test/kit/eventually.ts';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { serverAccess } from '../access/server-access.ts';
import { makeAuthority, makeServerCertificate, makeSigningKeys, makeToken } from '../access/authority.ts';
import { originOf } from '../access/passed-caller.ts';
import { fromGrpcError } from '../errors/grpc-status.ts';
import { type Logger, silentLogger } from '../log/logger.ts';
import { openStreamClient } from './channel.ts';
import { contract } from './contract.ts';
import type { GetInstanceRequest__Output } from './generated/lts/v1/GetInstanceRequest.ts';
import type { GetInstanceResponse } from './generated/lts/v1/GetInstanceResponse.ts';
import { createHandlers, type IncomingCall } from './handlers.ts';
import { createServer, listen, shutDown } from './listen.ts';
import { helloTimeoutMs } from './options.ts';
import { exceptPlainText, listenForBoth } from './plain-text.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-plain-text-'));
afterAll(() => rmSync(folder, { recursive: true }));
const clock = new VirtualClock();
const logged: unknown[] = [];
const log: Logger = { ...silentLogger, warn: (event, fields) => void logged.push({ event, ...fields }) };
const server = createServer();
let port: number;

beforeAll(async () => {
  const [now, validMs] = [Date.now(), 86_400_000];
  const authority = await makeAuthority(now, validMs);
  const { certificate, key } = await makeServerCertificate(authority, [], now, validMs);
  const keys = await makeSigningKeys();
  const files = { 'ca.crt': authority.certificate, 'tls.crt': certificate, 'tls.key': key };
  const tokens = { known: await makeToken(keys.secret, { name: 'a', roles: ['read'], now, validMs }), unknown: 'x' };
  for (const [name, token] of Object.entries(tokens)) {
    mkdirSync(join(folder, name));
    const all = { ...files, token, 'keys.json': JSON.stringify({ keys: [keys.public] }) };
    for (const [file, content] of Object.entries(all)) writeFileSync(join(folder, name, file), content);
  }
  const access = serverAccess(join(folder, 'known'), false);
  const handlers = createHandlers(log, { authorize: exceptPlainText(access.tokens.authorize) });
  server.addService(contract.AdminService.service, { GetInstance: handlers.unary(echo) } as never);
  port = await listenForBoth(server, '127.0.0.1', 0, access.credentials, log, clock);
});

/** Callers as the audit would show them. */
const callers: string[] = [];

function echo({ instance_id: id }: GetInstanceRequest__Output, call: IncomingCall): GetInstanceResponse {
  callers.push(originOf(call).caller);
  return { instance: { instance_id: id } };
}

/** The outcome of a call with this access folder, or in plain text. The call exceeds one read of the server. */
function call(access?: string): Promise<string> {
  const client = openStreamClient(contract.AdminService, `127.0.0.1:${port}`, access && join(folder, access));
  const id = 'long'.repeat(100_000);
  const metadata = new Metadata();
  metadata.set('lts-caller', 'somebody else');
  metadata.set('lts-caller-address', '10.0.0.1:1');
  return new Promise<string>((resolve) =>
    client.getInstance({ instance_id: id }, metadata, (error, response) => {
      if (error !== null) resolve(fromGrpcError(error).reason);
      else resolve(response?.instance?.instance_id === id ? 'ok' : 'another answer');
    }),
  ).finally(() => client.close());
}

/** Resolves when the server has closed a connection that sends this. */
async function closed(text: string): Promise<void> {
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  await new Promise((resolve) => socket.once('connect', resolve));
  const end = new Promise<void>((resolve) => socket.once('close', () => resolve()));
  if (text !== '') socket.write(text);
  socket.resume();
  // The server has the connection after its next call.
  await call();
  await clock.advance(helloTimeoutMs);
  await end;
}

it('one port serves TLS with a token, and plain text without one', async () => {
  expect(await Promise.all([call('known'), call(), call('unknown'), call('known')])).toEqual([
    'ok',
    'ok',
    'TOKEN_INVALID',
    'ok',
  ]);
});

it('a server that listens has its certificate, however busy the machine is', async () => {
  // These hold the threads that read files.
  const busy = Array.from({ length: 8 }, () => promisify(pbkdf2)('a', 'b', 100_000, 64, 'sha512'));
  const { credentials } = serverAccess(join(folder, 'known'), false);
  const other = createServer();
  const at = await listen(other, '127.0.0.1', 0, credentials);
  const socket = connectTls({ port: at, host: '127.0.0.1', rejectUnauthorized: false, ALPNProtocols: ['h2'] });
  await once(socket, 'secureConnect');
  expect(socket.alpnProtocol).toBe('h2');
  socket.destroy();
  await shutDown(other, 0);
  await Promise.all(busy);
});

it('no caller takes the name of another, in plain text or with a token', () => {
  expect(callers.toSorted()).toEqual(['', 'a', 'a']);
});

it('the log names who speaks plain text, as long as somebody does', async () => {
  await call();
  await clock.advance(60_000);
  expect(logged).toEqual([{ event: 'access.plain_text', connections: expect.any(Number), hosts: ['127.0.0.1'] }]);
  await eventually(async () => {
    const before = logged.length;
    await call('known');
    await clock.advance(60_000);
    return logged.length === before;
  });
});

it('a connection that says nothing, or nonsense, is closed, and the port closes with the server', async () => {
  await closed('');
  await closed('GET / HTTP/1.1\r\n\r\n');
  await closed('\u0016nonsense');
  expect(await call()).toBe('ok');
  await shutDown(server, 0);
  expect(await call()).toBe('NO_TRACKER');
});
