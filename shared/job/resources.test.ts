import { expect, it } from 'vitest';
import { checkJob } from './check-job.ts';
import { demandedCapabilities } from './job-tree.ts';
import { amountsOf, formatAmount } from './resources.ts';
import { checkOffer } from './resources-setting.ts';

const checked = (resources: unknown): unknown =>
  checkJob({ task_id: 't', node_group: 'g', placement: { resources } }).placement?.resources;

it('takes amounts as numbers and texts, and counts them in thousandths', () => {
  expect(checked({ gpu: 1, cpu: 0.125, memory: '1.5GiB' })).toEqual({ gpu: '1', cpu: '0.125', memory: '1.5GiB' });
  expect(amountsOf({ memory: '1.5GiB', gpu: '0', disk: '8TiB', cpu: '1.005', net: '2MB' })).toEqual([
    ['cpu', 1_005],
    ['disk', 8_796_093_022_208_000],
    ['memory', 1_610_612_736_000],
    ['net', 2_000_000_000],
  ]);
});

it.each([-1, 0.0001, Number.NaN, Infinity, 1e21, '', ' 1', '1e3', '.5', '2gb', '500m', '8.001TiB', true, null, [1]])(
  'refuses the amount %j with its field',
  (amount) =>
    expect(() => checked({ cpu: amount })).toThrow(/^placement\.resources\.cpu is .*; give an amount from 0 to 8TiB/),
);

it.each<[unknown, string]>([
  [['gpu=1'], 'placement.resources is a list of 1; give an object'],
  [new Map([['gpu', 1]]), 'placement.resources is a Map; give an object'],
  [{ '1st': 1 }, 'a name in placement.resources is "1st"'],
  [{ ['a'.repeat(65)]: 1 }, 'give a letter and up to 63 of'],
  [
    Object.fromEntries('abcdefghi'.split('').map((name) => [name, 1])),
    'placement.resources is "9 names"; give at most 8',
  ],
])('refuses the resources %j', (resources, message) => expect(() => checked(resources)).toThrow(message));

it.each([
  [['gpu=1', 'gpu=2'], 'give gpu only once'],
  [['memory=lots'], 'resources.memory is "lots"'],
])('refuses the setting %j', (resources, message) =>
  expect(() => checkOffer({ resources })).toThrow(
    expect.objectContaining({ reason: 'CONFIG_INVALID', message: expect.stringContaining(message) }),
  ),
);

it.each([
  [2_000_000_000, '4000000', '2000000'],
  [500, '8', '0.5'],
  [0, '32GiB', '0'],
  [1_610_612_736_000, '32GiB', '1.5GiB'],
  [104_857_600_000, '32GiB', '100MiB'],
  [3_000_000_000_000, '32GiB', '3GB'],
])('formats %d thousandths like %s as %s', (amount, sample, text) => expect(formatAmount(amount, sample)).toBe(text));

it('keeps older workers from copying resources into shards and steps', () => {
  const job = { placement: { resources: { gpu: '1' } } };
  expect(demandedCapabilities(job)).toEqual([]);
  expect(demandedCapabilities({ ...job, sharding: { count: 2 } })).toEqual(['lts.can:resources']);
  expect(demandedCapabilities({ workflow: { steps: [{ name: 'a', job }] } })).toEqual(['lts.can:resources']);
  expect(demandedCapabilities({ placement: { tags: ['gpu'], resources: {} }, sharding: { count: 2 } })).toEqual([]);
});
