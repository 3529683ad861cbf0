import { describe, expect, it } from 'vitest';
import { checkJobFilter, checkJobRetry, type JobRetry } from './check-requests.ts';

describe('a request for retries', () => {
  it('selects jobs by the given fields', () => {
    expect(checkJobRetry({ node_group: 'g', type: 'bill', states: ['LOST'] })).toEqual({
      node_group: 'g',
      type: 'bill',
      states: ['INSTANCE_STATE_LOST'],
    });
    expect(checkJobRetry({ node_group: 'g' })).toEqual({ node_group: 'g' });
  });

  it.each([
    ['instance_id', undefined],
    ['instance_id', ''],
    ['task_id', null],
    ['states', []],
    ['ended_from', undefined],
    ['cause', ''],
  ])('is refused when %s is %j, which would stand for all jobs of the group', (field, value) => {
    const request = { node_group: 'g', [field]: value } as unknown as JobRetry;
    expect(() => checkJobRetry(request)).toThrow(
      expect.objectContaining({ reason: 'INVALID_ARGUMENT', message: expect.stringContaining(`${field} is `) }),
    );
  });
});

it('a request for a list takes all that the contract has', () => {
  const partsFilter = {
    parent: '01a29676-c2e9-7000-8d9f-4190f77fbe4c',
    node_groups: ['etl-*'],
    cause: 'c',
    with_parts: true,
  };
  expect(checkJobFilter(partsFilter)).toEqual(partsFilter);
});
