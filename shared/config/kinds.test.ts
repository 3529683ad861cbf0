import { expect, it } from 'vitest';
import { bool, duration, size } from './kinds.js';

it.each([
  ['1Gi', 1024 ** 3, size()],
  ['512Ki', 512 * 1024, size()],
  ['1i', undefined, size()],
  ['168h0m0s', 7 * 86_400_000, duration()],
  ['1m30.5s', 90_500, duration()],
  ['1s1h', undefined, duration()],
  ['', undefined, duration()],
  ['1h0m1s', undefined, duration({ max: 3_600_000 })],
  ['True', true, bool()],
  ['FALSE', false, bool()],
])('reads "%s" of Kubernetes, Go or Ansible as %s', (text, value, { schema }) => {
  expect(schema.safeParse(text).data).toBe(value);
});
