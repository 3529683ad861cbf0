import { expect, it } from 'vitest';
import { requireFiltered } from './require-filtered.js';

it.each([{ text: 'a' }, { overdue: true }, { by_next_time: true }])('refuses a page that ignores %o', (request) => {
  expect(() => requireFiltered(request, { filtered: false })).toThrow('0.14.0');
  expect(requireFiltered(request, { filtered: true })).toEqual({ filtered: true });
});

it('takes other pages of older servers', () => {
  expect(requireFiltered({ text: '', overdue: false }, { filtered: false })).toEqual({ filtered: false });
});
