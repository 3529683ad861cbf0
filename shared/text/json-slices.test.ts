import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { memberSlices, sliceAt } from './json-slices.ts';

it('keeps the digits of numbers and the order of keys', () => {
  const json = ' {"a": 1, "rows": [100.00, 0.00000010 ,{"2": "]\\",", "1": 1e400}, []], "a": {"b:": null}} ';
  const items = memberSlices(sliceAt(json, 'rows') ?? '').map(([, slice]) => slice);
  expect(items).toEqual(['100.00', '0.00000010', '{"2": "]\\",", "1": 1e400}', '[]']);
  expect(['rows.2.1', 'a.b:', 'rows.4', 'rows.0.0'].map((path) => sliceAt(json, path))).toEqual([
    '1e400',
    'null',
    undefined,
    undefined,
  ]);
  expect(sliceAt('[1, 2', '')).toBeUndefined();
});

it('finds the members that JSON.parse finds', async () => {
  const containers = fc.oneof(fc.array(fc.jsonValue()), fc.dictionary(fc.string(), fc.jsonValue()));
  const agrees = fc.property(containers, fc.nat(2), (value, indent) => {
    const json = JSON.stringify(value, undefined, indent);
    const found = memberSlices(json).map(([name, slice]) => [name, JSON.parse(slice) as unknown]);
    expect(found).toEqual(Object.entries(JSON.parse(json) as object));
  });
  await fc.assert(agrees, { seed: 7, numRuns: 300 });
});
