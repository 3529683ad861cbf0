import { expect, it } from 'vitest';
import { plainJson } from './plain-json.ts';

it.each<[unknown, string]>([
  [Promise.resolve(5), 'a Promise'],
  [new Error('x'), 'an Error'],
  [new Uint8Array(1), 'a Uint8Array'],
  [new Map(), 'a Map'],
  [1n, 'a BigInt'],
  [new Date(Number.NaN), 'an invalid Date'],
  [Number.NaN, 'NaN'],
])('refuses a value that would come back as another one (%#)', (cursor, kind) => {
  expect(() => plainJson({ cursor }, 'the checkpoint')).toThrow(`the checkpoint has ${kind} in cursor`);
});

it('takes JSON values, missing members and values with a JSON form', () => {
  const state = { list: [1, 'a', true, null], missing: undefined, at: new Date(0) };
  expect(plainJson(state, 'it')).toBe('{"list":[1,"a",true,null],"at":"1970-01-01T00:00:00.000Z"}');
});
