import { expect, it } from 'vitest';
import type { Calendar } from '../../../../../shared/grpc/generated/lts/v1/Calendar.ts';
import { type CalendarChangeDeps, checkCalendarChange } from './calendar-changes.ts';

const cronRules = (count: number): Calendar => ({
  rules: Array.from({ length: count }, () => ({ cron: '* 3 * * *' })),
});
const entries = new Map([
  ['base', { value: cronRules(10) }],
  ['site', { value: { ...cronRules(10), bases: ['base'] } }],
]);
const deps = {
  catalog: { refresh: () => Promise.resolve(), entries: () => entries },
  clock: { now: () => 0 },
} as unknown as CalendarChangeDeps;

it('counts the rules of a calendar together with those of its bases, whichever changes', async () => {
  expect(await checkCalendarChange(deps, 'base', cronRules(10))).toEqual([]);
  await expect(checkCalendarChange(deps, 'base', cronRules(11))).rejects.toThrow('calendar site and its bases is 21');
  await expect(checkCalendarChange(deps, 'team', { ...cronRules(1), bases: ['site'] })).rejects.toThrow('at most 20');
});
