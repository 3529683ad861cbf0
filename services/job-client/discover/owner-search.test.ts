import { describe, expect, it } from 'vitest';
import { type Clock, systemClock } from '../../../shared/time/clock.ts';
import { OwnerSearch } from './owner-search.ts';
import type { Router } from './router.ts';

/** Three trackers, of which the last one owns everything. */
const router: Router = {
  trackers: ['127.0.0.1:1', '127.0.0.1:2', '127.0.0.1:3'],
  live: [],
  connected: true,
  mapVersion: 0,
  ownerOf: () => '127.0.0.1:3',
  recordOwner: () => undefined,
  recordUnreachable: () => undefined,
  onChange: () => ({ close: () => undefined }),
  close: () => undefined,
};

describe('the search for the owner of a group', () => {
  it.each(['mail', ''])('starts at an owner for the group "%s"', (group) => {
    expect(new OwnerSearch(router, systemClock, 1_000).pick(group)).toBe('127.0.0.1:3');
  });

  it('tries other trackers when the owner does not answer', () => {
    const search = new OwnerSearch(router, systemClock, 1_000);
    search.failed('127.0.0.1:3', 'NO_TRACKER');
    expect(search.pick('')).toBe('127.0.0.1:1');
  });

  it('tries other trackers only for the group that an address does not own', () => {
    const search = new OwnerSearch(router, systemClock, 1_000);
    expect(search.follow('mail', '127.0.0.1:3', '')).toBe(false);
    expect([search.pick('mail'), search.pick('print')]).toEqual(['127.0.0.1:1', '127.0.0.1:3']);
    search.follow('mail', '127.0.0.1:1', '');
    search.follow('mail', '127.0.0.1:2', '');
    // All were asked: again from the beginning.
    expect(search.pick('mail')).toBe('127.0.0.1:3');
    search.follow('mail', '127.0.0.1:3', '');
    expect(search.pick('mail')).toBe('127.0.0.1:1');
  });

  it('follows the owner that a tracker names, which later calls remember only if the call has a group', () => {
    const recorded: string[] = [];
    const search = new OwnerSearch(
      { ...router, recordOwner: (group, address) => recorded.push(`${group} ${address}`) },
      systemClock,
      1_000,
    );
    expect(search.follow('', '127.0.0.1:3', '127.0.0.1:2')).toBe(true);
    expect(search.pick('')).toBe('127.0.0.1:2');
    expect(search.follow('mail', '127.0.0.1:3', '127.0.0.1:1')).toBe(true);
    expect(search.pick('mail')).toBe('127.0.0.1:1');
    expect(recorded).toEqual(['mail 127.0.0.1:1']);
  });

  it('returns to a tracker that has refused whenever another one names it as the owner', () => {
    const search = new OwnerSearch(router, systemClock, 1_000);
    for (let round = 0; round < 10; round++) {
      // It is taking the group over and does not say so.
      search.follow('mail', '127.0.0.1:3', '');
      const other = search.pick('mail') ?? '';
      if (other !== '127.0.0.1:3') search.follow('mail', other, '127.0.0.1:3');
      expect(search.pick('mail')).toBe('127.0.0.1:3');
    }
  });

  it('does not follow a tracker that names itself', () => {
    const search = new OwnerSearch(router, systemClock, 1_000);
    expect(search.follow('mail', '127.0.0.1:3', '127.0.0.1:3')).toBe(false);
    expect(search.pick('mail')).toBe('127.0.0.1:1');
  });

  it('tries an owner that was named again, although it failed before', async () => {
    const search = new OwnerSearch(router, systemClock, 1_000);
    search.failed('127.0.0.1:2', 'DRAINING');
    expect(search.follow('mail', '127.0.0.1:3', '127.0.0.1:2')).toBe(false);
    expect(search.pick('mail')).toBe('127.0.0.1:1');
    expect(await search.next(false)).toBe(true);
    expect(search.pick('mail')).toBe('127.0.0.1:2');
  });

  it.each([
    ['a pause that has taken too long', 0, false],
    ['a late redirect', 999, true],
  ])('begins no try without time for an answer after %s', async (_name, spentMs, isRedirected) => {
    let now = 0;
    const clock = { monotonic: () => now, sleep: () => Promise.resolve(void (now = 999)) } as unknown as Clock;
    const search = new OwnerSearch(router, clock, 1_000);
    now = spentMs;
    expect(await search.next(isRedirected)).toBe(false);
  });

  it('gives up an owner that was named but does not answer', async () => {
    const search = new OwnerSearch({ ...router, ownerOf: () => undefined }, systemClock, 1_000);
    search.follow('mail', '127.0.0.1:1', '127.0.0.1:2');
    const tried: (string | undefined)[] = [];
    for (let round = 0; round < 2; round++) {
      tried.push(search.pick('mail'));
      search.failed(tried.at(-1) ?? '', 'NO_TRACKER');
      await search.next(false);
    }
    expect(tried).toEqual(['127.0.0.1:2', '127.0.0.1:3']);
  });
});
