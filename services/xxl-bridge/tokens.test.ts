import { expect, it } from 'vitest';
import { Tokens } from './tokens.ts';

it('gives an app its own token instead of the common one', () => {
  const tokens = new Tokens('common==\r\n\r\nshop\tsecret\n');
  expect([tokens.of('shop'), tokens.of('mail')]).toEqual(['secret', 'common==']);
  const allowed = (token: string): string[] => ['shop', 'mail'].filter((app) => tokens.appsOf(token)?.(app));
  expect(['secret', 'common==', 'common', ''].map(allowed)).toEqual([['shop'], ['mail'], [], []]);
  expect(new Tokens('shop secret').of('mail')).toBeUndefined();
});

it.each([
  ['\n', 'it has no token'],
  ['one\ntwo', 'line 2 is a second token for all apps'],
  ['shop one two', 'line 1 is neither a token'],
  ['令牌', 'line 1 is neither a token'],
])('refuses the file %j', (text, message) => {
  expect(() => new Tokens(text)).toThrow(message);
});
