import { expect, it, vi } from 'vitest';
import { parseWallTime } from './zones.ts';

vi.mock('./state/preferences.ts', () => ({ preferences: { value: { language: 'en' } } }));

it.each([
  ['2026-03-29T01:30', '2026-03-29T00:30Z'],
  ['2026-03-29T02:30', '2026-03-29T01:30Z'],
  ['2026-03-29T03:30', '2026-03-29T01:30Z'],
  ['2026-10-25T02:30', '2026-10-25T00:30Z'],
  ['2026-10-25T03:00:05', '2026-10-25T02:00:05Z'],
  ['', 'no time'],
])('reads "%s" in Berlin as %s', (typed, utc) => {
  expect(parseWallTime(typed, 'Europe/Berlin')).toBe(Date.parse(utc));
});
