import { EventEmitter } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import type { LtsError } from '../../../shared/errors/lts-error.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import { silentLogger as log } from '../../../shared/log/logger.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { OwnerLink, type OwnerMap } from './owner-link.ts';
import type { WorkCall } from './work-call.ts';
import type { SessionHost, WorkSession } from './work-session.ts';

class FakeCall extends EventEmitter {
  readonly frames: WorkRequest[] = [];
  isOpen = true;

  write(frame: WorkRequest): boolean {
    return this.frames.push(frame) > 0;
  }

  answer(): void {
    this.emit('metadata', Metadata.fromHttp2Headers({ 'lts-relay': '1' }));
  }

  close(): void {
    this.isOpen = false;
    queueMicrotask(() => this.emit('error', new Error('cancelled')));
  }
}

function setUp(relays = true): { link: OwnerLink; calls: FakeCall[]; clock: VirtualClock } {
  const clock = new VirtualClock();
  const calls: FakeCall[] = [];
  const ignore = (): void => undefined;
  const host = {
    hello: () => ({}),
    onWelcome: ignore,
    onClosed: (session: WorkSession, error: LtsError) => link.closed(session, error),
  } as unknown as SessionHost;
  const open = (): WorkCall => {
    const call = new FakeCall();
    calls.push(call);
    return { stream: call as unknown as WorkCall['stream'], close: () => call.close() };
  };
  const owners = { relays, ownerOf: () => 'a:1', recordUnreachable: ignore, onChange: ignore } as unknown as OwnerMap;
  const link = new OwnerLink(host, { nodeGroup: 'g', trackers: [], owners, open, clock, log });
  link.follow();
  return { link, calls, clock };
}

const openOnes = (calls: FakeCall[]): number[] => calls.flatMap(({ isOpen }, at) => (isOpen ? [at] : []));

it('tries a silent gateway address every second of the grace time', async () => {
  const { calls, clock } = setUp();
  await clock.advance(15_000);
  expect(calls.length).toBeGreaterThanOrEqual(15);
  expect(openOnes(calls)).toHaveLength(5);
});

it('moves to the first gateway that answers, and gives it the whole time to find the owner', async () => {
  const { calls, clock } = setUp();
  await clock.advance(3_500);
  calls[2]?.answer();
  calls[3]?.answer();
  await clock.advance(9_900);
  expect(calls.map(({ frames }) => frames.length)).toEqual([1, 0, 1, 0]);
  expect(openOnes(calls)).toEqual([2]);
});

it.each([
  ['its header', (call?: FakeCall) => call?.answer()],
  ['Welcome', (call?: FakeCall) => call?.emit('data', { welcome: { ping_interval: 5_000 } })],
])('stays with a slow gateway that is the first to send %s', async (_what, send) => {
  const { calls, clock } = setUp();
  await clock.advance(2_500);
  send(calls[0]);
  await clock.advance(7_000);
  expect(calls.map(({ frames }) => frames.length)).toEqual([1, 0, 0]);
  expect(openOnes(calls)).toEqual([0]);
});

it('does not take the error page of a proxy for a gateway', async () => {
  const { calls, clock } = setUp();
  await clock.advance(1_500);
  calls[1]?.emit('metadata', new Metadata());
  calls[1]?.emit('error', new Error('502'));
  expect([calls[0]?.isOpen, calls[1]?.frames]).toEqual([true, []]);
});

it('sends no further Hello for a retired session', async () => {
  const { link, calls, clock } = setUp();
  await clock.advance(1_500);
  link.retire(link.sessions[0] as WorkSession);
  calls[1]?.answer();
  expect([calls[1]?.isOpen, calls[1]?.frames]).toEqual([false, []]);
});

it('opens no spare calls to a tracker', async () => {
  const { calls, clock } = setUp(false);
  await clock.advance(9_900);
  expect(calls.map(({ isOpen }) => isOpen)).toEqual([true]);
});
