import { describe, expect, it } from 'vitest';
import { retryDelayOf } from './retry-after.ts';

describe('Retry-After', () => {
  const now = Date.UTC(1994, 10, 6, 8, 49, 0);

  it.each([
    ['120', 120_000],
    ['1.5', 1_500],
    ['0', 0],
    ['99999999', 86_400_000],
    ['9'.repeat(400), 86_400_000],
    // The examples of RFC 9110, 5.6.7.
    ['Sun, 06 Nov 1994 08:49:37 GMT', 37_000],
    ['Sunday, 06-Nov-94 08:49:37 GMT', 37_000],
    ['Sun Nov  6 08:49:37 1994', 37_000],
    ['Fri, 31 Dec 1999 23:59:59 GMT', 86_400_000],
    ['Sat, 05 Nov 1994 08:49:37 GMT', undefined],
    ['-5', undefined],
    ['in 5', undefined],
    ['', undefined],
  ])('%j is a delay of %s ms', (header, delayMs) => {
    expect(retryDelayOf(header, now)).toBe(delayMs);
  });
});
