import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Mask } from './mask.ts';
import { formsOf } from './secret-forms.ts';

const maskOf = (...values: string[]): Mask => new Mask(values.flatMap(formsOf));
const value = `p@ss w/"ü'<&+~*\\1`;

// Each text is what the named program makes of the value.
it.each([
  ['itself', value],
  ['Python, urllib.parse.quote', 'p%40ss%20w/%22%C3%BC%27%3C%26%2B~%2A%5C1'],
  ['Python, urllib.parse.quote_plus', 'p%40ss+w%2F%22%C3%BC%27%3C%26%2B~%2A%5C1'],
  ['Python, json.dumps', String.raw`p@ss w/\"\u00fc'<&+~*\\1`],
  ['Python, html.escape', 'p@ss w/&quot;ü&#x27;&lt;&amp;+~*\\1'],
  ['bash, set -x', String.raw`p@ss w/"ü'\''<&+~*\1`],
  ['bash, printf %q', String.raw`p@ss\ w/\"ü\'\<\&+~\*\\1`],
  ['an address in an address', encodeURIComponent(encodeURIComponent(value))],
  ['percent-encoding in lower case', encodeURIComponent(value).toLowerCase()],
  ['JSON in JSON', JSON.stringify(JSON.stringify(value).slice(1, -1)).slice(1, -1)],
  ['base64', Buffer.from(value).toString('base64')],
])('hides a value as written by %s', (_program, written) => {
  expect(maskOf(value).hide(`a%20b\\n&lt; (${written}) %E2%82%AC`)).toBe('a%20b\\n&lt; (***) %E2%82%AC');
});

it('hides base64 of a value within longer data, in both alphabets', async () => {
  const texts = fc.tuple(fc.string(), fc.stringMatching(/^[!-~]{8,40}$/), fc.string());
  const property = fc.property(texts, fc.constantFrom('base64', 'base64url'), ([before, secret, after], encoding) => {
    const encoded = Buffer.from(before + secret + after).toString(encoding);
    const shown = maskOf(secret).hide(encoded).replaceAll('***', '');
    // One character at each end has bits of the neighbours, too.
    expect(encoded.length - shown.length).toBeGreaterThanOrEqual(Math.floor((secret.length * 4) / 3) - 1);
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
  // echo 1234 | base64
  expect(maskOf('1234').hide('MTIzNAo=')).toBe('***Ao=');
});

it('hides each line of a value, but no brace that stands alone', () => {
  const mask = maskOf('{\r\n  "key": "first-line"\r\n}\n');
  expect(['{', '"key": "first-line"', 'if (e) { f }'].map((line) => mask.hide(line))).toEqual([
    '{',
    '***',
    'if (e) { f }',
  ]);
});

it('hides the parts that are secret by themselves', () => {
  const mask = maskOf('postgres://app:s3%2Fcr@t@db/shop', 'Token t0ken', `Basic ${btoa('ada:lovelace')}`);
  expect(mask.hide('app s3/cr@t s3%2Fcr@t t0ken ada lovelace')).toBe('app *** *** *** ada ***');
});

it('leaves nothing of values that overlap', () => {
  expect(maskOf('abcdef', 'defghi', 'bcde').hide('-abcdefghi-abcdef')).toBe('-***-***');
});

it('leaves no first part of a value where a text was cut', () => {
  const text = `${'.'.repeat(500)}${encodeURIComponent(value)}`;
  for (let length = 500; length <= text.length; length++)
    expect(maskOf(value).hideBeginning(text.slice(0, length))).toMatch(/^\.+$/);
  expect(maskOf().hideBeginning(text)).toBe(text);
});
