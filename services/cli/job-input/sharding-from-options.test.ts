import { expect, it } from 'vitest';
import { shardingFromOptions } from './sharding-from-options.ts';

const shardsOf = (...shards: string[]): unknown =>
  shardingFromOptions({
    shards,
    disabledShards: undefined,
    allocation: undefined,
    broadcast: undefined,
    everyIndex: undefined,
    maxParallel: undefined,
    loads: undefined,
  });

it('reads shards as people write them', () => {
  expect(shardsOf('8')).toEqual({ count: 8 });
  expect(shardsOf('0=Beijing', '1=Shanghai')).toEqual({ parameters: ['Beijing', 'Shanghai'] });
  expect(shardsOf('auto')).toEqual({});
});

it.each([[], ['0'], [''], ['0=Beijing', '0=Shanghai'], ['eight']])(
  'refuses %j, which would run something else',
  (...shards) => {
    expect(() => shardsOf(...shards)).toThrow('--shards');
  },
);
