import { describe, expect, it } from 'vitest';
import { newId } from '../../../../shared/ids.ts';
import { checkIdTime } from './check-id.ts';

const day = 86_400_000;

describe('checkIdTime', () => {
  it.each([
    ['the future', 2 * day, /in the future/],
    ['before the retention', -8 * day, /older than the retention/],
  ])('refuses an id of %s', (_name, offsetMs, message) => {
    // newId never goes back: the clock is moved instead.
    const id = newId();
    const now = Date.now() - offsetMs;
    expect(() => checkIdTime(id, now, 7 * day)).toThrow(message);
    // An id that the tracker made is not checked, so the message is about ids of clients.
    const clocks = `the clock of the store says ${new Date(now).toISOString().slice(0, 19)}`;
    expect(() => checkIdTime(id, now, 7 * day)).toThrow(clocks);
    expect(() => checkIdTime(id, now, 7 * day)).toThrow('set the clock of the client or gateway');
  });

  it('accepts an id from a clock that is an hour ahead or behind', () => {
    const id = newId();
    for (const offsetMs of [-3_600_000, 0, 3_600_000])
      expect(() => checkIdTime(id, Date.now() - offsetMs, 7 * day)).not.toThrow();
  });
});
