import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { lts } from '../../test/kit/lts.ts';

it.each([401, 403, 502])('the command names a proxy that answers %i, and what helps', async (http) => {
  const proxy = createServer();
  proxy.on('stream', (stream: ServerHttp2Stream) => {
    stream.respond({ ':status': http });
    stream.end('<html>no</html>');
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void proxy.close());
  const target = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  expect(await lts(['job', 'list', '--target', target])).toMatchObject({
    code: 5,
    err: expect.stringMatching(new RegExp(`a proxy at ${target} answers with HTTP status ${http}; .*--target`)),
  });
});
