import { describe, expect, it } from 'vitest';
import { idFromBytes, idGenerator, idToBytes, isId, newId, timeOfId } from './ids.ts';

describe('idGenerator', () => {
  it('makes an id from time, counter and random bytes', () => {
    let byte = 0;
    const next = idGenerator((bytes) => bytes.forEach((_, i) => (bytes[i] = byte++ & 0xff)));
    expect(next(0x0123456789ab)).toBe('01234567-89ab-7000-8001-020304050607');
    expect(next(0x0123456789ab)).toBe('01234567-89ab-7001-8809-0a0b0c0d0e0f');
    expect(next(0x0123456789a0)).toBe('01234567-89ab-7002-9011-121314151617');
    expect(next(0x0123456789ac)).toBe('01234567-89ac-7000-9819-1a1b1c1d1e1f');
  });

  it('makes ids that sort in their order, within a millisecond, beyond the counter and when the clock goes back', () => {
    const ids = Array.from({ length: 10_000 }, (_, i) => newId(1_800_000_000_000 - (i % 7)));
    expect(ids.toSorted()).toEqual(ids);
    expect(new Set(ids).size).toBe(ids.length);
    expect(ids.every(isId)).toBe(true);
    expect(timeOfId(ids[9_999] as string)).toBe(1_800_000_000_002);
  });

  it('follows a clock that is set right after it was ahead', () => {
    const next = idGenerator((bytes) => bytes.fill(0));
    expect(timeOfId(next(1_900_000_000_000))).toBe(1_900_000_000_000);
    expect(timeOfId(next(1_800_000_000_000))).toBe(1_800_000_000_000);
  });

  it('converts an id to bytes and back', () => {
    const id = newId();
    expect(idFromBytes(idToBytes(id))).toBe(id);
  });
});
