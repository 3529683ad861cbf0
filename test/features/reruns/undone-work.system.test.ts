// System parts: none.
import { describe, expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { Payouts, task } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';

type Step = NonNullable<JobInput['workflow']>['steps'][number];

const step = (name: string, more: Partial<Step> = {}): Step => ({ name, job: { type: 'pay', payload: name }, ...more });
const order = [step('charge'), step('ship', { after: ['charge'] })];
const afterFailure: Partial<Step> = { after: [{ step: 'ship', when: 'FAILURE' }] };
const monthly = { cron_expression: '@never', time_zone: 'UTC', data_period: { unit: 'MONTH' } } as const;

async function open(): Promise<Payouts> {
  const bank = await Payouts.start((pay) => ({ alarm: () => pay('alarm') }));
  await bank.startWorker();
  bank.broken.add('ship');
  return bank;
}

async function addHandler({ stage }: Payouts, handler: { type: string; undoes?: boolean }): Promise<void> {
  const failure_handlers = [{ node_group: 'a', handler_type: 'alarm', ...handler }];
  await stage.during(stage.client.apply({ owner: 'shop', revision: 1, jobs: [], failure_handlers }));
}

/** Runs a workflow for a period, with a follower and a failure handler. */
async function runWith(handler: Step): Promise<{ bank: Payouts; id: string; open: string[] }> {
  const bank = await open();
  const { stage } = bank;
  await addHandler(bank, { type: 'lts.workflow', undoes: true });
  await stage.during(stage.client.submit({ ...task, task_id: 'bill', type: 'pay', payload: 'bill', ...monthly }));
  const id = await bank.run({ ...monthly, followers: ['bill'], workflow: { steps: [...order, handler] } });
  await stage.advance(minuteMs);
  return { bank, id, open: (await stage.during(stage.client.schedules.get(task))).open_periods };
}

describe('a step that states undoes', () => {
  it('fails its workflow, which closes no period and starts neither a follower nor a handler', async () => {
    const { bank, id, open: periods } = await runWith(step('refund', { ...afterFailure, undoes: true }));
    expect([await bank.stateOf(id), bank.paid, periods.length]).toEqual(['FAILED', ['charge', 'refund'], 1]);
    bank.repair();
    expect(await bank.refusalOf(id, { nothing_undone: true })).toMatch(/^CHANGED: .*--from-start/);
    expect((await bank.retry(id, { from_start: true })).paid).toEqual(['charge', 'ship', 'bill']);
  });

  it('is no fallback, after which the workflow succeeds', async () => {
    const { bank, id, open: periods } = await runWith(step('post', afterFailure));
    expect([await bank.stateOf(id), bank.paid, periods]).toEqual(['SUCCEEDED', ['charge', 'post', 'bill'], []]);
  });

  it('fails its workflow if a condition has started it', async () => {
    const bank = await Payouts.start(() => ({ check: () => ({ rows: 0 }) }));
    await bank.startWorker();
    const undo = step('undo', { after: [{ step: 'check', conditions: [{ path: 'rows', equals: 0 }] }], undoes: true });
    const steps = [step('load'), { name: 'check', job: { type: 'check' }, after: ['load'] }, undo];
    const id = await bank.run({ workflow: { steps } });
    expect([await bank.stateOf(id), await bank.refusalOf(id)]).toEqual(['FAILED', expect.stringMatching(/^CHANGED/)]);
  });

  it('must succeed before the work that it undoes runs again', async () => {
    const bank = await open();
    bank.broken.add('refund');
    const id = await bank.run({
      workflow: { steps: [...order, step('refund', { ...afterFailure, undoes: ['charge'] })] },
    });
    bank.repair();
    const refund = await bank.part(id, 'refund');
    for (const how of [{ from_steps: ['charge'] }, { from_start: true }])
      expect(await bank.refusalOf(id, how)).toContain(`first finish it with "lts job retry ${refund}"`);
    await bank.retry(refund);
    await bank.retry(id, { from_steps: ['charge'] });
    expect(bank.paid).toEqual(['charge', 'refund', 'charge', 'ship']);
  });

  it('does not hold up a retry that keeps none of the steps that it names', async () => {
    const bank = await open();
    bank.broken.add('charge');
    const refund = step('refund', { on_any_failure: true, undoes: ['charge'] });
    const id = await bank.run({
      workflow: { steps: [step('reserve'), step('charge', { after: ['reserve'] }), refund] },
    });
    bank.repair();
    expect((await bank.retry(id)).paid).toEqual(['charge']);
  });

  it('in a nested workflow is repaired by the advice, which repeats no other step', async () => {
    const bank = await open();
    const inner = { workflow: { steps: [...order, step('refund', { ...afterFailure, undoes: ['charge'] })] } };
    const id = await bank.run({
      workflow: { steps: [step('bob'), { name: 'ada', job: inner }, step('mail', { after: ['ada'] })] },
    });
    bank.repair();
    const ada = await bank.part(id, 'ada');
    expect(await bank.refusalOf(id)).toContain(`lts job retry ${ada} --from-step charge`);
    expect((await bank.retry(ada, { from_steps: ['charge'] })).paid).toEqual(['charge', 'ship']);
    expect((await bank.retry(id)).paid).toEqual(['mail']);
  });

  it('leaves a failure after it to the failure handler', async () => {
    const bank = await open();
    await addHandler(bank, { type: '*' });
    bank.broken.add('note');
    const refund = step('refund', { ...afterFailure, undoes: true });
    await bank.run({ workflow: { steps: [...order, refund, step('note', { after: ['refund'] })] } });
    expect(bank.paid).toEqual(['charge', 'refund', 'alarm']);
  });

  it('lets a workflow succeed if it cleans up after every end', async () => {
    const bank = await open();
    bank.repair();
    const release = step('release', { after: [{ step: 'ship', when: 'ALWAYS' }], undoes: ['charge'] });
    expect(await bank.stateOf(await bank.run({ workflow: { steps: [...order, release] } }))).toBe('SUCCEEDED');
  });
});

describe.each(['step', 'failure handler'])('a retry that keeps work after a %s', (kind) => {
  async function handled(stated: { undoes?: boolean }): Promise<{ bank: Payouts; id: string }> {
    const bank = await open();
    if (kind !== 'step') await addHandler(bank, { type: 'lts.workflow', ...stated });
    const steps = kind === 'step' ? [...order, step('alarm', { on_any_failure: true, ...stated })] : order;
    const id = await bank.run({ workflow: { steps } });
    expect(bank.paid).toEqual(['charge', 'alarm']);
    bank.repair();
    return { bank, id };
  }

  it('that states nothing is refused until the caller says that nothing was undone', async () => {
    const { bank, id } = await handled({});
    expect(await bank.refusalOf(id)).toMatch(/^UNDECLARED: .*--nothing-undone$/);
    expect((await bank.retry(id, { nothing_undone: true })).paid).toEqual(['ship']);
  });

  it('with undoes: false goes on', async () => {
    const { bank, id } = await handled({ undoes: false });
    expect(await bank.retry(id)).toMatchObject({ paid: ['ship'], warning: '' });
  });
});

it('a handler for all types never keeps a retry from going on', async () => {
  const bank = await open();
  await addHandler(bank, { type: '*' });
  const id = await bank.run({ workflow: { steps: order } });
  bank.repair();
  await bank.retry(id);
  expect(bank.paid).toEqual(['charge', 'alarm', 'ship']);
});

it('a retry that has no work to keep goes on after any handler', async () => {
  const bank = await open();
  const id = await bank.run({ workflow: { steps: [step('ship'), step('alarm', { on_any_failure: true })] } });
  bank.repair();
  expect((await bank.retry(id)).paid).toEqual(['ship']);
});

describe('a rejected approval', () => {
  const approval = { name: 'check', job: { wait: { approval: true, timeout: '1d' } } };

  async function rejected(check: Step, more: { on_failure?: 'HOLD' } = {}): Promise<{ bank: Payouts; id: string }> {
    const bank = await open();
    const { stage } = bank;
    const id = await bank.run({ workflow: { steps: [check, step('payout', { after: ['check'] })], ...more } });
    const instance_id = await bank.part(id, ...(check === approval ? ['check'] : ['check', 'check']));
    await stage.during(stage.client.workflows.reject({ instance_id }, { comment: 'fraud' }));
    await stage.advance(minuteMs);
    return { bank, id };
  }

  const messageOf = async ({ stage }: Payouts, id: string): Promise<string | undefined> =>
    (await stage.during(stage.client.workflows.steps({ instance_id: id })))[0]?.message;

  it.each([approval, { name: 'check', job: { workflow: { steps: [approval] } } }])(
    'is passed over only by force, and stays visible on the new run: %j',
    async (check) => {
      const { bank, id } = await rejected(check);
      for (const how of [{ succeeded_steps: ['check'] }, { skipped_steps: ['check'] }])
        expect(await bank.refusalOf(id, how)).toMatch(/^REJECTED: step check was rejected .*: fraud/);
      const forced = await bank.retry(id, { succeeded_steps: ['check'], force: true });
      expect([forced.paid, await messageOf(bank, forced.id)]).toEqual([['payout'], expect.stringContaining('fraud')]);
    },
  );

  it('is passed over only by force in a workflow that is held', async () => {
    const { bank, id } = await rejected(approval, { on_failure: 'HOLD' });
    const { stage } = bank;
    const succeed = (force: boolean): Promise<void> =>
      stage.during(stage.client.workflows.succeedStep({ instance_id: id }, 'check', { force }));
    await expect(succeed(false)).rejects.toThrow(/^REJECTED: .*fraud/);
    await succeed(true);
    await stage.advance(minuteMs);
    expect([bank.paid, await messageOf(bank, id)]).toEqual([['payout'], expect.stringContaining('fraud')]);
  });

  it('is asked again by a plain retry', async () => {
    const { bank, id } = await rejected(approval);
    const again = await bank.retry(id);
    expect([again.paid, await bank.stateOf(again.id)]).toEqual([[], 'EXECUTING']);
  });
});
