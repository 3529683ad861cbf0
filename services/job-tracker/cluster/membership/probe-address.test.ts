import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import { expect, it, onTestFinished } from 'vitest';
import { probeAddress } from './probe-address.ts';

async function addressOf(server: ReturnType<typeof createServer>): Promise<string> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const ignoreErrors = (socket: Socket): Socket => socket.on('error', () => undefined);

it('gets an answer from a gRPC server without TLS, every time', async () => {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const port = await new Promise<number>((resolve) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_error, bound) => resolve(bound)),
  );
  for (let probe = 0; probe < 50; probe++) expect(await probeAddress(`127.0.0.1:${port}`)).toBe('');
});

it('counts a refused handshake as an answer', async () => {
  expect(await probeAddress(await addressOf(createTlsServer({})))).toBe('');
});

it('names what happens in place of an answer', async () => {
  const closed = createServer();
  const address = await addressOf(closed);
  closed.close();
  expect(await probeAddress(address)).toBe('the connection is refused');
  const closing = await addressOf(createServer((socket) => ignoreErrors(socket).destroy()));
  expect(await probeAddress(closing)).toBe('the connection is closed without an answer');
  expect(await probeAddress(await addressOf(createServer(ignoreErrors)))).toMatch(/^no answer within/);
});
