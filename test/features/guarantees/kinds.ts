import { otherGroup, type Work } from '../../harness/one-process/suite.ts';
import { type Witness, witnessMethod } from '../../harness/one-process/witness.ts';

/** A kind of job, as one example whose work goes to the witness. */
export interface Kind {
  name: string;
  work: (task: string, witness: Witness) => Work;
  /** Changes that make the result of the last unit the result of the job. */
  reducing?: Work;
  /** Its units of work. The last one is the deepest, which tests let fail or hold. */
  units: string[];
  /** Whether its run only decides, and others do the work. */
  decides: boolean;
}

const script = `
const { JOB_PARAM_WITNESS: witness, JOB_ROOT_TASK_ID: task, JOB_SCHEDULED_TIME: time, JOB_PERIOD_DATE: date } = process.env;
fetch(witness, { method: 'POST', body: JSON.stringify({ task, unit: 'a', time, date }) }).then(async (response) => {
  console.log(await response.text());
  process.exitCode = response.ok ? 0 : 1;
});`;

const work = { type: 'work' };
const alone = { units: ['a'], decides: false };
const afterA = (name: string, job: object): Work => ({
  workflow: {
    steps: [
      { name: 'a', job: work },
      { name, job, after: 'a' },
    ],
  },
});

export const kinds: readonly Kind[] = [
  { name: 'runner', work: () => ({ type: 'single' }), ...alone },
  { name: 'runner in a thread', work: () => ({ type: 'thread' }), ...alone },
  { name: 'script', work: () => ({ script: { program: process.execPath, arguments: ['-e', script] } }), ...alone },
  {
    name: 'web call',
    work: (task, { url }) => ({ web_call: { url }, payload: JSON.stringify({ task, unit: 'a' }) }),
    ...alone,
  },
  {
    name: 'gRPC call',
    work: (task, { grpcAddress: address }) => ({
      grpc_call: { address, method: witnessMethod, plain_text: true },
      payload: JSON.stringify({ taskId: task }),
    }),
    ...alone,
  },
  {
    name: 'shards',
    work: () => ({ ...work, sharding: { count: 2 } }),
    reducing: { type: 'shard-reduce' },
    units: ['0', '1'],
    decides: true,
  },
  {
    name: 'broadcast',
    work: () => ({ ...work, sharding: { broadcast: true, every_index: false } }),
    reducing: { type: 'shard-reduce' },
    units: ['0', '1'],
    decides: true,
  },
  { name: 'parts', work: () => ({ type: 'map' }), reducing: { type: 'map-reduce' }, units: ['a', 'b'], decides: true },
  { name: 'stream', work: () => ({ type: 'stream' }), units: ['a', 'b'], decides: false },
  { name: 'workflow', work: () => afterA('b', work), units: ['a', 'b'], decides: true },
  { name: 'runner that has slept', work: () => ({ type: 'sleeper', payload: '1' }), ...alone },
  {
    name: 'step after a wait',
    work: () => ({
      workflow: {
        steps: [
          { name: 'pause', job: { wait: { timeout: 1 } } },
          { name: 'a', job: work, after: 'pause' },
        ],
      },
    }),
    units: ['a'],
    decides: true,
  },
  {
    name: 'inner workflow',
    work: () =>
      afterA('inner', {
        workflow: {
          steps: [
            { name: 'b', job: work },
            { name: 'c', job: work, after: 'b' },
          ],
        },
      }),
    units: ['a', 'b', 'c'],
    decides: true,
  },
  {
    name: 'step in another group',
    work: () => afterA('far', { ...work, node_group: otherGroup, sharding: { count: 2 } }),
    reducing: afterA('far', { type: 'shard-reduce', node_group: otherGroup, sharding: { count: 2 } }),
    units: ['0', 'a', '1'],
    decides: true,
  },
  {
    name: 'shards with max_parallel',
    work: () => ({ ...work, sharding: { count: 2, max_parallel: 1 } }),
    reducing: { type: 'shard-reduce' },
    units: ['0', '1'],
    decides: true,
  },
  {
    name: 'steps with max_parallel and a step for any failure',
    work: () => ({
      workflow: {
        max_parallel: 1,
        steps: [
          { name: 'a', job: work },
          { name: 'b', job: work, after: 'a' },
          { name: 'alarm', job: { type: 'nothing' }, on_any_failure: true, undoes: false },
        ],
      },
    }),
    units: ['a', 'b'],
    decides: true,
  },
  {
    name: 'step for each item',
    work: () => ({
      workflow: {
        steps: [
          { name: 'list', job: { type: 'echo', payload: '["x","y"]' } },
          { name: 'each', job: work, after: 'list', for_each: { step: 'list', max_parallel: 1 } },
        ],
      },
    }),
    units: ['0', '1'],
    decides: true,
  },
];
