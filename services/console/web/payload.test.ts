import { expect, it } from 'vitest';
import { prettyJson } from './payload.ts';

it('lays JSON out as JSON.stringify does', () => {
  const value = { 'a,:{': ['x "y" \\', {}, [], { b: null }], c: -1.5 };
  expect(prettyJson(JSON.stringify(value, undefined, '\t'))).toBe(JSON.stringify(value, undefined, 2));
});

it('keeps numbers and the order of keys', () => {
  expect(prettyJson('{"2":19.90,"1":12345678901234567890}')).toBe('{\n  "2": 19.90,\n  "1": 12345678901234567890\n}');
});

it.each(['7', 'text', '{"a":1,}'])('leaves %s alone', (text) => {
  expect(prettyJson(text)).toBeUndefined();
});
