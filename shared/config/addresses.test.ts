import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { LtsError } from '../errors/lts-error.ts';
import { parseConnect } from '../registry/registries/zookeeper/servers.ts';
import { formatAddress, parseAddress } from './address.ts';
import { address, list } from './kinds.ts';

const seeded = { seed: 36, numRuns: 3_000 };
const marks = fc.constantFrom(
  'host',
  '10.0.0.1',
  '[::1]',
  ':7401',
  ':99999',
  ':',
  ',',
  '/',
  '/lts',
  '[',
  ']',
  ' ',
  '\n',
);
const texts = fc
  .array(fc.oneof(marks, marks, marks, fc.string({ unit: 'binary', maxLength: 3 })), { maxLength: 6 })
  .map((parts) => parts.join(''));

it('reads any text as addresses of trackers that can be written again, or refuses it', async () => {
  const outcomes = new Set<boolean>();
  const holds = (text: string): void => {
    const data = list(address()).read(text) ?? [];
    outcomes.add(data.length > 0);
    expect(data.map((each) => parseAddress(formatAddress(each)))).toEqual(data);
  };
  await fc.assert(fc.property(texts, holds), seeded);
  expect(outcomes.size).toBe(2);
});

it('reads any text as servers of ZooKeeper, or refuses it with CONFIG_INVALID', async () => {
  const outcomes = new Set<string>();
  const outcomeOf = (text: string): string => {
    try {
      const { servers } = parseConnect(text);
      return servers.every(({ host, port }) => host !== '' && port >= 1 && port <= 65_535) ? 'servers' : text;
    } catch (error) {
      return error instanceof LtsError ? error.reason : String(error);
    }
  };
  await fc.assert(
    fc.property(texts, (text) => void outcomes.add(outcomeOf(text))),
    seeded,
  );
  expect([...outcomes].toSorted()).toEqual(['CONFIG_INVALID', 'servers']);
});
