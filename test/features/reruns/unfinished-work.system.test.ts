/** A retry that succeeds has done all the work of the failed run, once. */
import { describe, expect, it } from 'vitest';
import { task } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';
import { failedRun, flow, items, onlyFailed, shards, step, retryEvenIfCompleted } from './billing.ts';

describe('a step that has succeeded by its own id', () => {
  const steps = (node_group: string): Parameters<typeof flow> => [
    step('total', [], { type: 'total', node_group }),
    { ...step('pay', ['total'], { type: 'pay' }), input: 'total' },
  ];

  it.each(['a', 'far'])('in group %s gives its result to the retry of its workflow', async (group) => {
    const [bank, id] = await failedRun(flow(...steps(group)), ['total']);
    const { stage } = bank;
    const there =
      group === 'far' && (await stage.during(stage.client.get({ node_group: group, task_id: `${id}/total` })));
    await bank.retry(there ? there.instance_id : await bank.part(id, 'total'), { node_group: group });
    await bank.retry(id, onlyFailed);
    expect(bank.paid).toEqual(['total', '100']);
  });

  it('gives its result to a held workflow', async () => {
    const [bank, id] = await failedRun({ workflow: { on_failure: 'HOLD', steps: steps('a') } }, ['total']);
    await bank.retry(await bank.part(id, 'total'));
    await bank.stage.during(bank.stage.client.workflows.retryStep(task, 'total'));
    await bank.stage.advance(minuteMs);
    expect(bank.paid).toEqual(['total', '100']);
  });

  it('does not stand for the other items', async () => {
    const [bank, id] = await failedRun(items(), ['y', 'z']);
    await bank.retry(await bank.part(id, 'each', '1'));
    await bank.retry(id, onlyFailed);
    expect(bank.paid).toEqual(['a', 'y', 'z']);
  });
});

describe('a failed part that the runner does not add again', () => {
  it.each([0, 1])('fails each retry until it is finished, if it has saved work (%i in between)', async (between) => {
    const [bank, id] = await failedRun({ type: 'uncharged' }, ['book z']);
    const { stage } = bank;
    const part = await bank.part(id, 'z');
    bank.broken.add('database');
    let last = between ? (await bank.retry(id, onlyFailed)).id : id;
    bank.repair();
    for (let tries = 0; tries < 2; tries++) {
      last = (await retryEvenIfCompleted(bank, last)).id;
      const { state, message } = await stage.during(stage.client.get(task));
      expect([state, message]).toEqual(['INSTANCE_STATE_FAILED', expect.stringContaining(part)]);
    }
    expect((await bank.retry(part, onlyFailed)).paid).toEqual(['book z']);
    const final = await retryEvenIfCompleted(bank, last);
    expect([final.paid, await bank.stateOf(final.id)]).toEqual([[], 'SUCCEEDED']);
  });

  it('fails the retry too if it has saved no work', async () => {
    const [bank, id] = await failedRun({ type: 'uncharged' }, ['charge z']);
    bank.broken.add('z');
    await bank.retry(id, onlyFailed);
    const { state, message } = await bank.stage.during(bank.stage.client.get(task));
    expect([state, message]).toEqual(['INSTANCE_STATE_FAILED', expect.stringContaining(await bank.part(id, 'z'))]);
  });
});

it.each([shards, { type: 'batch' }, flow(step('a'), step('z'))])(
  'a full retry warns of its repeats: %j',
  async (job) => {
    const [bank, id] = await failedRun(job);
    expect((await bank.retry(id, { from_start: true })).warning).toContain('has saved runs again');
  },
);

describe('a half-done step from which its workflow has gone on', () => {
  const job = flow({ ...step('s', [], shards), optional: true }, step('mail', ['s']));

  it('is finished by a retry of its workflow, if it is optional', async () => {
    const [bank, id] = await failedRun(job);
    expect((await bank.retry(id, onlyFailed)).paid).toEqual(['z', 'mail']);
  });

  it('is finished by the advice of the refusal, if it has a handler', async () => {
    const [bank, id] = await failedRun(
      flow(step('s', [], shards), { ...step('mail'), after: [{ step: 's', when: 'FAILURE' }], undoes: false }),
    );
    const refusal = await bank.retry(id, onlyFailed).then(() => '', String);
    const [, advised = ''] = /lts job retry ([\w-]+)/.exec(refusal) ?? [];
    expect((await bank.retry(advised, onlyFailed)).paid).toEqual(['z']);
  });

  it('starts over by its name, with a warning', async () => {
    const [bank, id] = await failedRun(job);
    expect((await bank.retry(id, { from_steps: ['s'] })).warning).toContain('step s starts over');
  });
});
