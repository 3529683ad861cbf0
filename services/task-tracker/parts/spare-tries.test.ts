import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { answerProtocolCheck } from '../../../test/kit/answer-protocol-check.ts';
import { eventually } from '../../../test/kit/eventually.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Checkpoints } from '../run/checkpoints.ts';
import { OwnerCalls } from './owner-calls.ts';

/** Begins a save at a proxy that answers only on demand. */
async function beginSave(isRelayed: boolean) {
  const tries: { stream: ServerHttp2Stream; session: unknown; body: string }[] = [];
  const proxy = createServer().on('stream', (stream: ServerHttp2Stream, headers) => {
    if (answerProtocolCheck(stream, headers)) return;
    const { session } = stream.on('error', () => undefined);
    const read = buffer(stream.iterator({ destroyOnReturn: false }));
    void read.then((body) => tries.push({ stream, session, body: body.toString('hex') }));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  // gRPC compares deadlines with the real time.
  const clock = new VirtualClock(systemClock.now() + 3_600_000);
  const timers = vi.spyOn(clock, 'after');
  const random = vi.spyOn(Math, 'random').mockReturnValue(0.999);
  const calls = new OwnerCalls(`127.0.0.1:${(proxy.address() as AddressInfo).port}`, clock);
  calls.isRelayed = isRelayed;
  onTestFinished(() => calls.close().finally(() => proxy.close()));
  onTestFinished(() => random.mockRestore());
  const saved = new Checkpoints({}, calls).save(1);
  await eventually(() => tries.length === 1);
  const answer = (index: number, status = 0): void => {
    const stream = tries[index]?.stream;
    stream?.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
    stream?.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': status })).end(Buffer.alloc(5));
  };
  const nextTry = async (afterMs: number): Promise<void> => {
    const count = tries.length;
    expect(timers).toHaveBeenCalled();
    await clock.advance(afterMs);
    await eventually(() => tries.length > count);
  };
  return { tries, timers, saved, answer, nextTry };
}

it('gets a save past frozen gateways on new connections, always with the same sequence number', async () => {
  const { tries, saved, answer, nextTry } = await beginSave(true);
  await nextTry(1_010);
  await nextTry(1_260);
  answer(2);
  await saved;
  expect(new Set(tries.map(({ session }) => session)).size).toBe(3);
  expect(new Set(tries.map(({ body }) => body)).size).toBe(1);
  await eventually(() => tries.every(({ stream }) => stream.closed));
});

it('takes the answer of a slow gateway, although a spare try has failed', async () => {
  const { saved, answer, nextTry } = await beginSave(true);
  await nextTry(1_010);
  answer(1, 14);
  await nextTry(1_260);
  answer(0);
  await expect(saved).resolves.toBeUndefined();
});

it('plans no spare tries for a tracker', async () => {
  const { timers, saved, answer } = await beginSave(false);
  answer(0);
  await saved;
  expect(timers).not.toHaveBeenCalled();
});
