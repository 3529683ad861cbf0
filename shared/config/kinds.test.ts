import { expect, it } from 'vitest';
import { address, bool, decimal, duration, int, list, listenAddress, orNone, size, verbatim } from './kinds.ts';

it.each([
  ['1Gi', 1024 ** 3, size()],
  ['512Ki', 512 * 1024, size()],
  ['5e+06', 5_000_000, int()],
  ['1.234567e+06', 1_234_567, int()],
  ['1.2345678e+06', undefined, int()],
  ['1e+21', undefined, int()],
  ['2.5e+06', 2_500_000, decimal()],
  [':7490', { host: '0.0.0.0', port: 7490 }, listenAddress()],
  [':7490', undefined, address()],
  ['1i', undefined, size()],
  ['168h0m0s', 7 * 86_400_000, duration()],
  ['1m30.5s', 90_500, duration()],
  ['1s1h', undefined, duration()],
  ['', undefined, duration()],
  ['1h0m1s', undefined, duration({ max: 3_600_000 })],
  ['True', true, bool()],
  ['FALSE', false, bool()],
])('reads "%s" of Kubernetes, Go or Ansible as %s', (text, value, kind) => {
  expect(kind.read(text)).toEqual(value);
});

it.each([
  [0, 0, int()],
  [false, false, bool()],
  ['', '', verbatim({ max: 1 })],
  [7, undefined, verbatim({ max: 1 })],
  [null, undefined, int()],
  [['1'], undefined, int()],
  ['none', 'none', orNone(int())],
  [['0, 1', 2], [0, 1, 2], list(int())],
  ['1,x', undefined, list(int())],
])('reads the input %j as %j', (raw, value, kind) => {
  expect(kind.read(raw)).toEqual(value);
});

it('writes limits with commas between thousands', () => {
  expect(int({ min: -1_000, max: 1_234_567 }).form).toBe('a whole number, -1,000 to 1,234,567');
  expect(decimal({ min: 0.001, max: 100_000.5 }).form).toBe('a number, 0.001 to 100,000.5');
});
