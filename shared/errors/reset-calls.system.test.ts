import { once } from 'node:events';
import { constants, createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { Client, credentials } from '@grpc/grpc-js';
import { expect, it, onTestFinished } from 'vitest';
import { fromGrpcError } from './grpc-status.ts';

it('takes a call that HTTP/2 has reset under overload for a lost connection, so that it is repeated', async () => {
  const server = createServer().on('stream', (stream) => {
    stream.on('error', () => undefined);
    stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new Client(`127.0.0.1:${(server.address() as AddressInfo).port}`, credentials.createInsecure());
  onTestFinished(() => {
    client.close();
    server.close();
  });
  const same = (bytes: Buffer): Buffer => bytes;
  const error = await new Promise((resolve) => client.makeUnaryRequest('/a/b', same, same, Buffer.alloc(0), resolve));
  expect(fromGrpcError(error).reason).toBe('NO_TRACKER');
});
