import { describe, expect, it } from 'vitest';
import { decodeJob, encodeJob } from '../grpc/codecs/job-codec.ts';
import { checkDecodedJob, checkJob } from './check-job.ts';

const names = { task_id: 't', node_group: 'g' };
const job = (sharding: unknown, more: object = {}): unknown => checkJob({ ...names, sharding, ...more });

describe('the shards of a job', () => {
  it('have a number or parameters, or are as many as there are workers', () => {
    for (const sharding of [
      {},
      { count: 2, allocation: 'SHARD_ALLOCATION_AVERAGE' as const },
      { count: 8 },
      { parameters: ['Beijing', ''] },
      { count: 3, parameters: ['a'], disabled: [2] },
      { broadcast: true },
    ]) {
      expect(job(sharding)).toMatchObject({ sharding });
      checkDecodedJob(decodeJob(encodeJob({ ...names, sharding })));
    }
  });

  it.each([
    [{ disabled: [0] }, 'give the number of shards'],
    [{ count: 2, allocation: 'EVEN' }, 'give one of AVERAGE, ODD_EVEN'],
    [{ broadcast: true, allocation: 'AVERAGE' }, 'leave the other fields'],
    [{ count: 1_001 }, 'from 0 to 1000'],
    [{ count: '8' }, 'give a whole number'],
    [{ count: 1, parameters: ['a', 'b'] }, 'no more texts than shards'],
    [{ parameters: ['a', 5] }, 'sharding.parameters[1] is 5; give a text'],
    [{ parameters: ['a'.repeat(8_193)] }, '8192 bytes'],
    [{ count: 2, disabled: [2] }, '2 is none of the shards'],
    [{ count: 2, disabled: [0, 1] }, 'no shard is left'],
    [{ count: 2, broadcast: true }, 'leave the other fields'],
    [{ count: 2, shards: 2 }, 'there is no such field'],
  ])('refuses %j', (sharding, rule) => {
    expect(() => job(sharding)).toThrow(rule);
  });

  it('refuses to choose the workers twice', () => {
    const placement = { nodes: ['a'] };
    expect(() => job({ count: 2, allocation: 'AVERAGE' }, { placement })).toThrow('by tags or not_nodes');
  });

  it('refuses a part that has shards', () => {
    const parent = { instance_id: '019b0000-0000-7000-8000-000000000000', fencing_token: 1 };
    expect(() => job({ count: 2 }, { parent })).toThrow('a part cannot have shards');
  });
});
