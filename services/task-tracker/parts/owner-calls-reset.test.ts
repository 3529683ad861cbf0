import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { answerProtocolCheck } from '../../../test/kit/answer-protocol-check.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { OwnerCalls } from './owner-calls.ts';

it('repeats a call that a proxy resets, as nginx does when its gateway dies', async () => {
  let tries = 0;
  const proxy = createServer().on('stream', (stream: ServerHttp2Stream, headers) => {
    if (answerProtocolCheck(stream, headers)) return;
    stream.on('error', () => undefined).resume();
    stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
    if (++tries === 1) stream.destroy(new Error('the gateway is gone'));
    else stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).end(Buffer.alloc(5));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const calls = new OwnerCalls(`127.0.0.1:${(proxy.address() as AddressInfo).port}`, systemClock);
  onTestFinished(() => calls.close().finally(() => proxy.close()));
  await calls.call(new AbortController().signal, 'JobService/SaveCheckpoint', {});
  expect(tries).toBe(2);
});
