import { expect, it } from 'vitest';
import { unclearZone } from './zone-names.ts';

it.each([
  ['BST', 'time zone BST is read as Asia/Dhaka; give the whole name, such as Europe/London if that is meant'],
  ['pst', 'time zone pst is read as America/Los_Angeles; give the whole name, such as Asia/Manila if that is meant'],
  ['JST', 'time zone JST is read as Asia/Tokyo; give the whole name'],
])('explains how %s is read', (name, message) => {
  expect(unclearZone(name)).toBe(message);
});

it.each(['', 'UTC', 'GMT', 'EST', 'CET', 'EST5EDT', 'Asia/Kolkata', 'Europe/Berlin'])(
  'has no warning for %j',
  (name) => {
    expect(unclearZone(name)).toBeUndefined();
  },
);
