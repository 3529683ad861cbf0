import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import {
  Client,
  type ClientDuplexStream,
  credentials,
  Metadata,
  type MethodDefinition,
  type ServiceError,
  status,
} from '@grpc/grpc-js';
import type { JWK } from 'jose';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { makeToken } from '../../../shared/access/authority.ts';
import { rpcs } from '../../../shared/access/rpc-table.ts';
import { roles, withIncluded } from '../../../shared/access/roles.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { methodAt } from '../../../shared/grpc/contract.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { lts } from '../../kit/lts.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-matrix-'));
const access = join(folder, 'access');
const everyone = [...roles, undefined];
const tokens = new Map<string | undefined, string>();
let suite: Awaited<ReturnType<typeof startStandalone>>;

beforeAll(async () => {
  await lts(['access', 'init', '--dir', access]);
  const secret = JSON.parse(readFileSync(join(access, 'authority/signing.json'), 'utf8')) as JWK;
  for (const role of everyone) {
    const given = { name: role ?? 'nobody', roles: role === undefined ? [] : [role] };
    tokens.set(role, await makeToken(secret, { ...given, now: Date.now(), validMs: 3_600_000 }));
  }
  const flags = { access, dataDir: folder, listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0' };
  const { values } = loadSettings(standaloneSettings, { env: {}, flags });
  suite = await startStandalone(values, { log: silentLogger });
});
afterAll(async () => {
  await suite?.drain();
  rmSync(folder, { recursive: true, force: true });
});

/** Calls a method with an empty request, and returns the reason of its end. A stream that stays open is ended. */
function call(client: Client, method: MethodDefinition<object, object>, token: string | undefined): Promise<string> {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
  return new Promise((resolve) => {
    const answered = (error: Partial<ServiceError> | null): void =>
      resolve(error === null ? 'OK' : String(error.metadata?.get('lts-reason')[0] ?? error.code));
    const { path, requestSerialize: write, responseDeserialize: read } = method;
    if (!method.requestStream && !method.responseStream) {
      client.makeUnaryRequest(path, write, read, {}, metadata, { deadline: Date.now() + 60_000 }, answered);
      return;
    }
    const stream: Readable & { cancel(): void } = method.requestStream
      ? beginStream(client.makeBidiStreamRequest(path, write, read, metadata), path)
      : client.makeServerStreamRequest(path, write, read, {}, metadata);
    stream.on('error', answered);
    stream.on('data', () => stream.cancel());
    stream.on('end', () => answered(null));
  });
}

/** Sends an empty message. Of these streams, those for submits and ends wait for more. */
function beginStream(stream: ClientDuplexStream<object, object>, path: string): ClientDuplexStream<object, object> {
  stream.write({});
  if (/(SubmitStream|SaveStream|WatchEnds)$/.test(path)) stream.end();
  return stream;
}

it('lets each role call what the table says, at the gateway and at the tracker', async () => {
  const authority = credentials.createSsl(readFileSync(join(access, 'admin/ca.crt')));
  const options = { 'grpc.ssl_target_name_override': 'server.lts.internal' };
  const methods = rpcs.map((permission) => ({ path: `/lts.v1.${permission.name}`, permission }));
  const wrong: string[] = [];
  const refused = new Set<string>();
  for (const address of [suite.address, suite.trackerAddress]) {
    const client = new Client(address, authority, options);
    for (const { path, permission } of methods) {
      const method = methodAt(path);
      if (method === undefined) throw new Error(`the contract has no ${path}`);
      const whenLetIn = permission.method === 'CheckProtocol' ? 'OK' : 'INVALID_ARGUMENT';
      const withoutToken = permission.needsNoToken === true ? whenLetIn : 'TOKEN_INVALID';
      expect([path, await call(client, method, undefined)]).toEqual([path, withoutToken]);
      for (const role of everyone) {
        const held = role === undefined ? [] : withIncluded(role);
        // Each stricter rule applies to the empty request.
        const needed = permission.stricter?.roles ?? permission.roles;
        const mayCall = needed === 'everyone' || needed.some((each) => held.includes(each));
        const reason = await call(client, method, tokens.get(role));
        if (reason === 'NOT_PERMITTED') refused.add(path);
        if (mayCall === ['NOT_PERMITTED', 'TOKEN_INVALID', String(status.UNAUTHENTICATED)].includes(reason))
          wrong.push(`${path} by ${role ?? 'nobody'} ended with ${reason}`);
      }
    }
    client.close();
  }
  expect(wrong).toEqual([]);
  expect(refused.size).toBe(methods.filter(({ permission }) => permission.roles !== 'everyone').length);
});
