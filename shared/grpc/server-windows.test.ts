import { once } from 'node:events';
import { connect, createSecureServer, createServer as createPlainServer, type Http2Session } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { Client, credentials, ServerCredentials } from '@grpc/grpc-js';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { eventually } from '../../test/kit/eventually.ts';
import { serverName } from '../access/access.ts';
import { makeAuthority, makeServerCertificate } from '../access/authority.ts';
import { silentLogger } from '../log/logger.ts';
import { createServer, serveAt, shutDown } from './listen.ts';
import { clientOptions } from './options.ts';
import { widenWindows } from './server-windows.ts';

const [now, validMs] = [Date.now(), 86_400_000];
const authority = await makeAuthority(now, validMs);
const { certificate: cert, key } = await makeServerCertificate(authority, [], now, validMs);
const [ca, host] = [authority.certificate, '127.0.0.1'];

/** Returns the windows that the peer has announced on the wire: of each stream, and of the connection. */
async function windowsOfPeer(session: Http2Session): Promise<unknown[]> {
  await eventually(() => !session.connecting && !session.pendingSettingsAck);
  // The answer to a ping overtakes other frames, but not those of an earlier round trip.
  for (let i = 0; i < 3; i++) await promisify((done: (error: Error | null) => void) => void session.ping(done))();
  return [session.remoteSettings.initialWindowSize, session.state.remoteWindowSize];
}

describe.each(['http', 'https'])('the windows over %s are 1 MiB', (scheme) => {
  it.each([false, true])('at a server (both protocols on one port: %s)', async (acceptPlainText) => {
    const server = createServer();
    const tls = ServerCredentials.createSsl(null, [{ private_key: Buffer.from(key), cert_chain: Buffer.from(cert) }]);
    const settings = { listen: { host, port: 0 }, acceptPlainText };
    const port = await serveAt(settings, server, scheme === 'https' || acceptPlainText ? tls : undefined, silentLogger);
    const session = connect(`${scheme}://${host}:${port}`, { ca, servername: serverName });
    onTestFinished(() => (session.destroy(), shutDown(server, 0)));
    expect(await windowsOfPeer(session)).toEqual([2 ** 20, 2 ** 20]);
  });

  it('at a client', async () => {
    const server = scheme === 'http' ? createPlainServer() : createSecureServer({ cert, key });
    await once(server.listen(0, host), 'listening');
    const trust = scheme === 'http' ? credentials.createInsecure() : credentials.createSsl(Buffer.from(ca));
    const options = { ...clientOptions, 'grpc.ssl_target_name_override': serverName };
    const client = new Client(`${host}:${(server.address() as AddressInfo).port}`, trust, options);
    client.getChannel().getConnectivityState(true);
    const [session] = (await once(server, 'session')) as [Http2Session];
    onTestFinished(() => void (client.close(), session.destroy(), server.close()));
    expect(await windowsOfPeer(session)).toEqual([2 ** 20, 2 ** 20]);
  });
});

it.each([{ commonServerOptions: {} }, { createHttp2Server: vi.fn<() => void>() }])(
  'a server that lacks a private member stays as it is, with a warning',
  (server) => {
    const [warn, before] = [vi.fn<() => void>(), { ...server }];
    widenWindows(server, { ...silentLogger, warn });
    expect([server, warn.mock.calls]).toEqual([before, [['rpc.small_window', {}]]]);
  },
);
