import { expect, it, onTestFinished, vi } from 'vitest';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { scene, step } from '../../harness/played/scene.ts';

const fixed = jobType({ type: 'default', node_group: 'g', limit_key: 'k' });
const computed = jobType<string>({ type: 'default', node_group: 'g', limit_key: (name) => name });

it('typed steps and their items have the key of their type', async () => {
  const { lts, effects, submit } = await scene();
  await lts.client.limits.setKey({ node_group: 'g', limit_key: 'k', paused: true });
  const steps = [
    step('find', [], { job: { type: 'echo', payload: '[1]' } }),
    step('each', 'find', { job: fixed.step(), for_each: { step: 'find' } }),
    step('one', [], { job: computed.step('k') }),
  ];
  await submit({ workflow: { steps } });
  expect(effects).toEqual([]);
  await lts.client.limits.setKey({ node_group: 'g', limit_key: 'k', paused: false });
  await lts.settle();
  expect(effects.toSorted()).toEqual(['"k"', '1']);
});

it('a typed step warns if it cannot compute its key', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  computed.step(undefined, { limit_key: '' });
  computed.step();
  expect(warn).toHaveBeenCalledTimes(1);
});

it('a typed part runs without its key, with a warning', async () => {
  const { lts, effects, submit } = await scene(() => ({
    spread: ({ addParts }) => addParts([{ ...fixed.step(1), name: 'one' }]),
  }));
  const { instance_id: id } = await submit({ type: 'spread' });
  expect([effects, await lts.logs(id)]).toEqual([['1'], [expect.stringContaining('limit_key')]]);
});

it('a step does not wait for the key that its run holds, also by way of another group', async () => {
  const { lts, effects, startWorker, submit } = await scene();
  await startWorker('bank');
  await lts.client.limits.setGroup({ node_group: 'g', key_max_running: 1 });
  const back = { steps: [step('back', [], { job: fixed.step() })] };
  const steps = [step('away', [], { job: { node_group: 'bank', workflow: back, limit_key: 'other' } })];
  const job = { task_id: 't', node_group: 'g', limit_key: 'k', workflow: { steps } };
  const { instance_id: id } = await submit(job);
  await lts.advance('1m');
  expect([effects, await lts.logs(id)]).toEqual([['back'], []]);
});
