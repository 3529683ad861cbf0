import { expect, it } from 'vitest';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { asPartOf, encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../../shared/ids.ts';
import { readJob } from '../../../../shared/job/read-job.ts';
import type { InstanceRow, InstanceTarget } from '../../store/status-store.ts';
import { KnownResults } from './known-result.ts';
import { partIdOf } from '../../../../shared/workflow/part-id.ts';

const run = newId();
const part: Job = {
  task_id: 'Berlin',
  node_group: 'g',
  type: 'city',
  payload: Buffer.from('x'),
  ext_params: { a: 'b' },
};

/** The store of an earlier run with these parts. Reads of one part answer in the reverse order of the calls. */
function resultsOf(parts: readonly Job[], state: InstanceRow['state'] = 'SUCCEEDED'): KnownResults {
  const rows = parts.map((earlier) => {
    const addedBy = earlier.parent?.added_by && partIdOf(run, earlier.parent.added_by);
    const job = asPartOf(encodeJob(earlier), { runId: run, repeats: '', addedBy });
    const id = partIdOf(run, earlier.task_id ?? '');
    return {
      id,
      taskId: earlier.task_id,
      parent: run,
      nodeGroup: earlier.node_group,
      state,
      attempts: 1,
      message: 'done',
      job,
    } as InstanceRow;
  });
  const rowOf = (target: InstanceTarget): InstanceRow | undefined =>
    rows.find(({ id }) => 'id' in target && id === target.id);
  let turns = 100;
  return new KnownResults({
    status: {
      findInstance: async (target) => {
        for (let turn = (turns -= 20); turn > 0; turn--) await Promise.resolve();
        return rowOf(target);
      },
      findStates: () => Promise.resolve([]),
      listPartOutlines: () => Promise.resolve([]),
      listChunks: () => Promise.resolve([]),
      listAttempts: () => Promise.resolve([]),
      listByIds: () => Promise.resolve({ rows, nextBefore: undefined }),
      findJobs: ([id = '']) => Promise.resolve([rowOf({ id })?.job ?? Buffer.alloc(0)]),
    },
  });
}

const again = (sent: Job): ReturnType<typeof readJob> =>
  readJob(encodeJob({ ...sent, parent: { instance_id: newId(), fencing_token: 1, repeats: run } }));

/** The known result of a part, if an earlier run had this one. */
function known(sent: Job, earlier: Job, state?: InstanceRow['state']): Promise<unknown> {
  return resultOf(resultsOf([earlier], state), sent);
}

async function resultOf(results: KnownResults, sent: Job): Promise<unknown> {
  const { known: found } = await results.of(again(sent));
  if (found.kind === 'nothing') return undefined;
  return found.kind === 'result' ? found.result : found.state;
}

it('lets a part run again that has added parts, and answers in the order of the calls', async () => {
  const parts = [part, { ...part, task_id: 'Ulm' }, { ...part, task_id: 'Mitte', parent: { added_by: 'Berlin' } }];
  const results = resultsOf(parts);
  const answers: unknown[] = [];
  await Promise.all(parts.map(async (each) => answers.push([each.task_id, await resultOf(results, each)])));
  expect(answers).toEqual([
    ['Berlin', undefined],
    ['Ulm', 'done'],
    ['Mitte', 'done'],
  ]);
});

it('takes over the result of a part that succeeded with the same content', async () => {
  expect(await known(part, part)).toBe('done');
  expect(await known({ ...part, max_retry_times: 3 }, part)).toBe('done');
  expect(await known(part, part, 'FAILED')).toBeUndefined();
  const others: Job[] = [
    { ...part, task_id: 'Ulm' },
    { ...part, node_group: 'other' },
    { ...part, type: 'town' },
    { ...part, payload: Buffer.from('y') },
    { ...part, ext_params: {} },
    { ...part, shard: { index: 0, count: 2 } },
  ];
  for (const other of others) expect(await known(other, part)).toBeUndefined();
});
