/** A retry has the current job of its schedule. No edit may make it repeat work in silence. */
import { describe, expect, it } from 'vitest';
import { withdrawn } from '../../harness/played/nightly-payouts.ts';
import { approval, decide, edit, failedRun, flow, items, type Job, onlyFailed, shards, step } from './billing.ts';

const [a, z] = [step('a'), step('z', ['a'])];
const only = (job: Job, name = 's'): Job => flow(step(name, [], job));
const checked = (disabled: boolean): Job => flow({ ...step('check'), disabled }, step('a', ['check']), z);
const saving: Job = { type: 'saving' };
const far: Job = { node_group: 'far' };

const repeating: [string, Job, Job][] = [
  ['a new step before a succeeded one', flow(a, z), checked(false)],
  ['an enabled step before a succeeded one', checked(true), checked(false)],
  ['a new step before a half-done one', only(shards), flow(step('check'), step('s', ['check'], shards))],
  ['a succeeded step after the failed one', flow(a, step('z')), flow(step('z'), step('a', ['z']))],
  ['a renamed succeeded step', flow(a, z), flow({ ...a, name: 'b' }, step('z', ['b']))],
  ['a renamed half-done step', only(saving), only(saving, 'renamed')],
  ['a move to another group', only(saving), only({ ...saving, node_group: 'third' })],
  ['another payload of shards', only(shards), only({ ...shards, payload: '2' })],
  ['other parameters of shards', only(shards), only({ ...shards, ext_params: { rate: '2' } })],
  ['another payload of durable steps', only({ type: 'durable' }), only({ type: 'durable', payload: '2' })],
  ['a job that becomes a step', saving, only(saving)],
  ['a step that becomes the job', only(saving), saving],
  ['a job that gets shards', saving, { ...saving, sharding: { count: 1 } }],
];

const harmless: [string, Job, Job, string[]][] = [
  ['a new last step', flow(a, z), flow(a, z, step('mail', ['z'])), ['z', 'mail']],
  ['a new step before the failed one', flow(a, z), flow(a, step('fix', ['a']), step('z', ['fix'])), ['fix', 'z']],
  ['a removed step', checked(false), flow(a, z), ['z']],
  ['a renamed failed step', flow(a, z), flow(a, { ...z, name: 'y' }), ['z']],
  ['another payload of a failed step', flow(a, z), flow(a, { ...step('y', ['a']), name: 'z' }), ['y']],
  ['more retries of shards', only(shards), only({ ...shards, max_retry_times: 2 }), ['z']],
];

describe.each<[string, (job: Job) => Job]>([
  ['a schedule', (job) => job],
  ['a nested workflow', (job) => only(job, 'outer')],
  ['another group', (job) => only({ ...job, ...far }, 'outer')],
])('in %s', (_place, placed) => {
  it.each(repeating)('%s is refused until it is undone', async (_name, before, after) => {
    const [bank, id] = await failedRun(placed(before));
    await edit(bank, placed(after));
    expect(await bank.refusalOf(id, onlyFailed)).toContain('edit');
    await edit(bank, placed(before));
    expect((await bank.retry(id, onlyFailed)).paid).toEqual(['z']);
  });

  it.each(harmless)('%s is accepted', async (_name, before, after, paid) => {
    const [bank, id] = await failedRun(placed(before));
    await edit(bank, placed(after));
    expect((await bank.retry(id, onlyFailed)).paid).toEqual(paid);
  });
});

it.each(repeating)('%s is refused also after a retry that never began', async (_name, before, after) => {
  const [bank, id] = await failedRun(before);
  const second = await withdrawn(bank, async () => (await bank.retry(id, onlyFailed)).id);
  await edit(bank, after);
  expect(await bank.refusalOf(second, onlyFailed)).toContain('edit');
});

it('a new step in the items of for_each is refused', async () => {
  const [bank, id] = await failedRun(items(flow(a, z)));
  await edit(bank, items(checked(false)));
  expect(await bank.refusalOf(id, onlyFailed)).toMatch(/step each.*undo that edit first; to go on/);
});

it('only the name of the repeated step confirms an edit', async () => {
  const [bank, id] = await failedRun(flow(a, z));
  await edit(bank, checked(false));
  expect(await bank.refusalOf(id, { succeeded_steps: ['z'] })).toMatch(/step a .*undo that edit first; to go on/);
  expect((await bank.retry(id, { from_steps: ['a'] })).paid).toEqual(['check', 'a', 'z']);
});

it('a failed step that is disabled does not make later retries repeat the steps after it', async () => {
  const [bank, id] = await failedRun(checked(false), ['check']);
  await edit(bank, checked(true));
  bank.broken.add('z');
  const second = await bank.retry(id, onlyFailed);
  bank.repair();
  await bank.retry(second.id, onlyFailed);
  expect(bank.paid).toEqual(['a', 'z']);
});

it('a succeeded step with another payload runs again, with a warning', async () => {
  const [bank, id] = await failedRun(flow(a, z));
  await edit(bank, flow({ ...step('b'), name: 'a' }, z));
  const { paid, warning } = await bank.retry(id, onlyFailed);
  expect([paid, warning]).toEqual([['b', 'z'], expect.stringContaining('step a')]);
});

it('a checkpoint is dropped for another payload, with a warning', async () => {
  const [bank, id] = await failedRun(only(saving));
  await edit(bank, only({ ...saving, payload: '2' }));
  const { paid, warning } = await bank.retry(id, onlyFailed);
  expect([paid, warning]).toEqual([['a', 'z'], expect.stringContaining('step s')]);
});

describe('an approval', () => {
  it.each([[[]], [['pdf']]])('does not cover another amount from before it, with %j in between', async (between) => {
    const billing = (payload: string): Job =>
      flow(
        step('sum', [], { type: 'pay', payload }),
        ...between.map((name) => step(name, ['sum'])),
        step('ok', [between[0] ?? 'sum'], approval),
        step('z', ['ok', 'sum']),
      );
    const [bank, id] = await failedRun(billing('100'));
    await edit(bank, billing('999'));
    expect(await bank.refusalOf(id, onlyFailed)).toContain('edit');
    expect((await bank.retry(id, { from_steps: ['sum'] })).paid).toEqual(['999', ...between]);
    await decide(bank);
    expect(bank.paid.at(-1)).toBe('z');
  });

  it('is not advised again without naming the work that this repeats', async () => {
    const billing = (payload: string): Job =>
      flow(step('ok', [], approval), step('a', ['ok']), step('z', ['a'], { type: 'pay', payload }));
    const [bank, id] = await failedRun(billing('z'));
    await edit(bank, billing('y'));
    expect(await bank.refusalOf(id, onlyFailed)).toContain('after the approval ok; undo that edit first');
    expect((await bank.retry(id, { ...onlyFailed, force: true })).paid).toEqual(['y']);
  });
});

it.each<[string, object, object]>([
  ['is enabled', { disabled: true }, {}],
  ['gets another input', { job: { type: 'pay' } }, { job: { type: 'pay' }, input: 'z' }],
])('an approval does not cover a step that %s', async (_name, before, after) => {
  const billing = (fields: object): Job =>
    flow(step('ok', [], approval), step('z', ['ok']), { ...step('fee', ['z']), ...fields });
  const [bank, id] = await failedRun(billing(before));
  await edit(bank, billing(after));
  expect(await bank.refusalOf(id, onlyFailed)).toContain('after the approval ok');
});

describe.each([(job: Job): Job => job, only])('a refund hides no other reason against force, case %#', (placed) => {
  const refund = { ...step('refund'), on_any_failure: true, undoes: true };

  it('such as each edit', async () => {
    const [bank, id] = await failedRun(placed(flow(a, step('b'), z, refund)));
    await edit(bank, placed(flow(step('tax'), step('a', ['tax']), step('b', ['tax']), z, refund)));
    const said = [await bank.refusalOf(id, onlyFailed), (await bank.retry(id, { ...onlyFailed, force: true })).warning];
    for (const text of said)
      for (const reason of ['step refund', 'a has succeeded', 'b has succeeded']) expect(text).toContain(reason);
  });

  it('such as work that a step has done alone', async () => {
    const [bank, id] = await failedRun(placed(flow(step('cut', [], shards), refund)), ['a', 'z']);
    bank.broken.add('z');
    const alone = await bank.retry(await bank.part(id, ...(placed === only ? ['s'] : []), 'cut'));
    expect(await bank.refusalOf(id, onlyFailed)).toContain(alone.id);
  });
});

it('a refusal with very many reasons fits into its status', async () => {
  const names = Array.from({ length: 30 }, (_, at) => `charge-the-customers-of-region-${at}`);
  const [bank, id] = await failedRun(flow(...names.map((name) => step(name)), step('z')));
  await edit(bank, flow(...names.map((name) => step(name, ['z'])), step('z')));
  expect(await bank.refusalOf(id, onlyFailed)).toContain('30 reasons');
});
