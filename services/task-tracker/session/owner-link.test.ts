import { EventEmitter } from 'node:events';
import { describe, expect, it } from 'vitest';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { OwnerLink } from './owner-link.ts';
import type { WorkCall } from './work-call.ts';
import type { SessionHost, WorkSession } from './work-session.ts';

/** A link whose calls go nowhere, and the addresses that it called. */
function setUp(): {
  link: OwnerLink;
  calls: string[];
  recorded: string[];
  clock: VirtualClock;
  own: (address: string) => void;
  fail: (error: LtsError) => void;
  lines: { event: string; address?: string; advice?: string }[];
} {
  const clock = new VirtualClock();
  const calls: string[] = [];
  const recorded: string[] = [];
  const lines: { event: string }[] = [];
  let owner: string | undefined;
  let listener = (): void => undefined;
  const record = (address: string): void => {
    owner = address;
    listener();
  };
  const host = {
    hello: () => ({}),
    nextFrame: () => undefined,
    onClosed: (session: WorkSession, error: LtsError) => link.closed(session, error),
  } as unknown as SessionHost;
  const open = (address: string): WorkCall => {
    calls.push(address);
    const stream = Object.assign(new EventEmitter(), { write: () => true, end: () => undefined });
    return { stream: stream as unknown as WorkCall['stream'], close: () => undefined };
  };
  const link = new OwnerLink(host, {
    nodeGroup: 'g',
    trackers: ['proxy:1'],
    owners: {
      ownerOf: () => owner,
      recordOwner: (_group, address) => record(address),
      forgetOwner: () => void recorded.push('forget'),
      recordUnreachable: () => void recorded.push('unreachable'),
      onChange: (given) => {
        listener = given;
        return { close: () => undefined };
      },
      close: () => undefined,
    },
    open,
    clock,
    log: { ...silentLogger, warn: (event: string, fields?: object) => void lines.push({ event, ...fields }) },
  });
  const fail = (error: LtsError): void => link.sessions[0]?.close(error);
  return { link, calls, recorded, clock, own: record, fail, lines };
}

const unreachable = new LtsError('NO_TRACKER', 'connection refused');

describe('OwnerLink', () => {
  it('opens a session as soon as the owner is known, and again after growing pauses', async () => {
    const { calls, clock, own, fail } = setUp();
    expect(calls).toEqual([]);
    own('a:1');
    expect(calls).toEqual(['a:1']);
    const pauses: number[] = [];
    for (let tries = 1; tries <= 6; tries++) {
      fail(unreachable);
      const from = clock.now();
      while (calls.length === tries) await clock.advance(10);
      pauses.push(clock.now() - from);
    }
    expect(pauses[0]).toBeLessThanOrEqual(210);
    expect(pauses[5]).toBeGreaterThanOrEqual(1_000);
    expect(Math.max(...pauses)).toBeLessThanOrEqual(2_010);
  });

  it('logs repeatedly which address it cannot reach, and which tracker advertises it', async () => {
    const { calls, clock, own, fail, lines } = setUp();
    own('inner:1');
    const from = clock.now();
    while (clock.now() - from < 65_000) {
      const tried = calls.length;
      fail(unreachable);
      while (calls.length === tried) await clock.advance(10);
    }
    expect(lines.map(({ event }) => event)).toEqual(['stream.lost', 'tracker.missing', 'tracker.missing']);
    expect(lines[2]).toMatchObject({
      address: 'inner:1',
      advice: expect.stringMatching(/at proxy:1 advertises the address inner:1; .* --advertise$/),
    });
  });

  it('warns of a new owner that does not answer, but not of the former one', () => {
    const { link, own, fail, lines } = setUp();
    own('a:1');
    own('b:1');
    link.established();
    // An outdated map leads back to the tracker that has stopped.
    own('a:1');
    fail(unreachable);
    expect(lines).toEqual([]);
    own('c:1');
    fail(unreachable);
    expect(lines).toMatchObject([{ event: 'stream.lost', address: 'c:1' }]);
  });

  it('connects to a new owner at once, and keeps the old session until the new one is established', () => {
    const { link, calls, own } = setUp();
    own('a:1');
    const [old] = link.sessions;
    own('b:1');
    expect(calls).toEqual(['a:1', 'b:1']);
    expect(old?.retired).toBe(true);
    expect(old?.closed).toBe(false);
    link.established();
    expect(old?.closed).toBe(true);
    expect(link.sessions.map(({ address }) => address)).toEqual(['b:1']);
  });

  it('opens a new session with an owner that it had left because of an old map', () => {
    const { link, calls, own, fail } = setUp();
    own('a:1');
    const [left] = link.sessions;
    own('b:1');
    own('a:1');
    expect([left?.closed, calls]).toEqual([true, ['a:1', 'b:1', 'a:1']]);
    // The same when the other one says so, or has closed by then.
    own('b:1');
    fail(new LtsError('NOT_OWNER', 'not me', { owner: 'a:1' }));
    expect(link.sessions.map(({ address, retired }) => [address, retired])).toEqual([['a:1', false]]);
  });

  it('keeps the session with a draining tracker that is still the owner', () => {
    const { link, calls, own } = setUp();
    own('a:1');
    const [session] = link.sessions;
    if (session !== undefined) link.drained(session, '');
    own('a:1');
    expect([session?.closed, calls]).toEqual([false, ['a:1']]);
  });

  it('pauses between trackers that name each other as the owner', async () => {
    const { calls, clock, own, fail } = setUp();
    own('a:1');
    for (let i = 0; i < 20; i++)
      fail(new LtsError('NOT_OWNER', 'not me', { owner: calls.at(-1) === 'a:1' ? 'b:1' : 'a:1' }));
    expect(calls.length).toBeLessThanOrEqual(4);
    await clock.advance(2_001);
    expect(calls.length).toBe(5);
  });

  it('trusts the map of a tracker that answers, until that has denied the group several times', async () => {
    const { calls, recorded, clock, own, fail } = setUp();
    own('a:1');
    for (let tries = 1; tries <= 8; tries++) {
      fail(new LtsError('NOT_OWNER', 'there is no owner yet'));
      while (calls.length === tries) await clock.advance(10);
    }
    expect(recorded).toEqual([...Array.from({ length: 7 }, () => 'forget'), 'unreachable']);
    fail(unreachable);
    expect(recorded.slice(8)).toEqual(['unreachable']);
  });

  it('tries again at once when a tracker sends a new map', () => {
    const { calls, own, fail } = setUp();
    own('a:1');
    fail(unreachable);
    expect(calls.length).toBe(1);
    own('a:1');
    expect(calls.length).toBe(2);
  });

  it('closes a replaced session after 10 s', async () => {
    const { link, clock, own } = setUp();
    own('a:1');
    const [session] = link.sessions;
    if (session !== undefined) link.drained(session, '');
    await clock.advance(9_999);
    expect(session?.closed).toBe(false);
    await clock.advance(2);
    expect(session?.closed).toBe(true);
  });
});
