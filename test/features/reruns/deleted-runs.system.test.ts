/** The retention deletes the first run of a chain of retries. Work that only that run knew must not be repeated. */
import { describe, expect, it, vi } from 'vitest';
import { durable } from '../../../services/task-tracker/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { type Payouts, task } from '../../harness/played/payouts.ts';
import { withdrawn } from '../../harness/played/nightly-payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';
import { approval, decide, failedRun, flow, type Job, onlyFailed, shards, step } from './billing.ts';

/** Repeats the newest run every half hour, until the first one is deleted. */
async function outlive(bank: Payouts, first: string, repeat = async (id: string) => id): Promise<string> {
  let newest = first;
  while (await bank.stateOf(first).then(Boolean, () => false)) {
    newest = await repeat(newest);
    await bank.stage.advance(30 * minuteMs);
    // By the real clock, the store would take all played times for those of a wrong clock, and delete too much.
    const now = vi.spyOn(systemClock, 'now').mockReturnValue(bank.stage.clock.now());
    await bank.stage.purge().finally(() => now.mockRestore());
  }
  return newest;
}

function failAgain(bank: Payouts, first: string, broken: string): Promise<string> {
  bank.broken.add(broken);
  return outlive(bank, first, async (id) => (await bank.retry(id, onlyFailed)).id).finally(() => bank.repair());
}

/** Returns the payments of a retry that needs force because of the retention. */
async function forcedPayments(bank: Payouts, id: string): Promise<string[]> {
  expect(await bank.refusalOf(id, onlyFailed)).toContain('retention');
  return (await bank.retry(id, { ...onlyFailed, force: true })).paid.toSorted();
}

/** Retries a run, and lets the retry begin when that run is deleted. Returns its id. */
async function retryAfterDeletion(bank: Payouts, id: string): Promise<string> {
  const { stage } = bank;
  await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused: true }));
  const second = await bank.retry(id, onlyFailed);
  await outlive(bank, id);
  await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused: false }));
  await stage.advance(minuteMs);
  return second.id;
}

const inStep = (job: Job): Job => flow(step('s', [], job));
const batch: Job = { type: 'batch' };
const batches = [batch, inStep(batch), inStep({ ...batch, node_group: 'far' })];
const hooked: Job = { type: 'hooked', sharding: { count: 1 } };
const savingBatch: Job = { type: 'savingBatch' };
const others = [
  shards,
  hooked,
  savingBatch,
  { type: 'durable' },
  flow(step('a'), step('z', ['a'])),
  inStep({ type: 'saving' }),
];

it.each(batches)('a retry fails if those before it never got to their parts: %j', async (job) => {
  const [bank, id] = await failedRun(job);
  const last = await bank.retry(await failAgain(bank, id, 'database'), onlyFailed);
  expect([last.paid, await bank.stateOf(last.id)]).toEqual([[], 'FAILED']);
  expect(await forcedPayments(bank, last.id)).toEqual(['a', 'z']);
});

describe.each([batch, ...others])('after retries of %j that never began, the next one', (job) => {
  const cancel = (bank: Payouts, id: string): Promise<string> =>
    withdrawn(bank, async () => (await bank.retry(id, onlyFailed)).id);

  it('is refused', async () => {
    const [bank, id] = await failedRun(job);
    const last = await outlive(bank, id, (each) => cancel(bank, each));
    expect(await forcedPayments(bank, last)).toEqual(['a', 'z']);
  });

  it('fails if the first run is deleted while it waits', async () => {
    const [bank, id] = await failedRun(job);
    const { stage } = bank;
    await stage.advance(100 * minuteMs);
    const second = await cancel(bank, id);
    await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused: true }));
    const third = await bank.retry(second, onlyFailed);
    await outlive(bank, id);
    await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused: false }));
    await stage.advance(minuteMs);
    expect([await bank.stateOf(second), await bank.stateOf(third.id), bank.paid]).toEqual([
      'CANCELLED',
      'FAILED',
      ['a'],
    ]);
    expect(await forcedPayments(bank, third.id)).toEqual(['a', 'z']);
  });
});

it.each([...batches, ...others])('a retry succeeds if those before it have taken over the work: %j', async (job) => {
  const [bank, id] = await failedRun(job);
  const last = await bank.retry(await failAgain(bank, id, 'z'), onlyFailed);
  expect([last.paid, await bank.stateOf(last.id)]).toEqual([['z'], 'SUCCEEDED']);
});

it.each<[Job, string, string, string[]]>([
  [{ type: 'pay', payload: 'z' }, 'z', 'SUCCEEDED', ['z']],
  [{ type: 'saving' }, 'z', 'SUCCEEDED', ['a', 'z']],
  [{ ...savingBatch, cron_expression: '' }, 'z', 'FAILED', ['a']],
  [{ type: 'uncharged' }, 'book z', 'FAILED', ['book a', 'charge a', 'charge z']],
])('a waiting retry fails only if it needs the deleted run: %j', async (job, broken, state, paid) => {
  const [bank, id] = await failedRun(job, [broken]);
  const second = await retryAfterDeletion(bank, id);
  expect([await bank.stateOf(second), bank.paid.toSorted()]).toEqual([state, paid]);
});

describe.each([{ type: 'listed' }, inStep({ type: 'listed' })])(
  'the parts of a retry outlive the first run: %j',
  (job) => {
    /** Fails with half-done parts for x and z, then retries with these. Returns the retry after its end. */
    async function retriedWith(customers: string[]): Promise<[Payouts, string]> {
      let [list, isBroken] = [['x', 'z'], true];
      const [bank, id] = await failedRun(job, [], {
        listed: ({ addParts }) => addParts(list.map((name) => ({ name, type: 'slow', payload: name }))),
        slow: durable(async (context) => {
          await context.step('charge', () => 'charged');
          if (isBroken) throw new Error('the database is down');
          await context.sleep('grace', '5h');
        }),
      });
      [list, isBroken] = [customers, false];
      const second = await bank.retry(id, onlyFailed);
      await outlive(bank, id);
      expect(await bank.stateOf(second.id)).toBe('EXECUTING');
      await bank.stage.advance(200 * minuteMs);
      return [bank, second.id];
    }

    it('the retry succeeds with all half-done parts', async () => {
      const [bank, id] = await retriedWith(['z', 'x']);
      expect(await bank.stateOf(id)).toBe('SUCCEEDED');
    });

    it('the retry fails without one, until it is forced', async () => {
      const [bank, id] = await retriedWith(['z']);
      await forcedPayments(bank, id);
      const { state } = await bank.stage.during(bank.stage.client.get(task));
      expect([await bank.stateOf(id), state]).toEqual(['FAILED', 'INSTANCE_STATE_SUCCEEDED']);
    });
  },
);

it('force for a new part does not hide a half-done one of the deleted run', async () => {
  const [bank, id] = await failedRun({ type: 'uncharged' }, ['charge a', 'book z']);
  const second = await retryAfterDeletion(bank, id);
  expect(await forcedPayments(bank, second)).toEqual(['book a', 'charge a']);
  expect((await bank.stage.during(bank.stage.client.get(task))).message).toContain('half-done parts: z');
});

it('a retry that could not remember all failed parts of a deleted run fails until it is forced', async () => {
  let count = 1_001;
  const [bank, id] = await failedRun({ type: 'many' }, ['z'], {
    many: ({ addParts }) =>
      addParts(Array.from({ length: count }, (_, at) => ({ name: `z${at}`, type: 'pay', payload: 'z' }))),
  });
  count = 0;
  const second = await retryAfterDeletion(bank, id);
  expect(await bank.refusalOf(second, onlyFailed)).toContain('retention');
  expect(await bank.stateOf((await bank.retry(second, { ...onlyFailed, force: true })).id)).toBe('SUCCEEDED');
});

it('a durable retry adds new parts after a long sleep', async () => {
  const [bank, id] = await failedRun({ type: 'dunning' });
  await bank.retry(id, onlyFailed);
  await outlive(bank, id);
  await bank.stage.advance(300 * minuteMs);
  expect(bank.paid).toEqual(['z', 'reminder']);
});

describe.each([false, true])('a retry that waits for an approval, with a deployment: %s', (deploys) => {
  it.each([
    ['keeps a queued success', step('a'), 'SUCCEEDED', ['a']],
    ['runs the steps after it', step('a', ['ok']), 'SUCCEEDED', ['a']],
    ['does not start a half-done step anew', step('s', [], { type: 'saving' }), 'FAILED', ['a']],
  ])('%s', async (_name, other, state, paid) => {
    const workflow = { max_parallel: 1, steps: [step('ok', [], approval), other] };
    const [bank, id] = await failedRun({ workflow }, ['ok', 'z']);
    const second = await bank.retry(id, onlyFailed);
    await outlive(bank, id);
    if (deploys) await bank.deploy();
    await decide(bank);
    expect([await bank.stateOf(second.id), bank.paid]).toEqual([state, paid]);
  });
});

describe('runParts', () => {
  it('fails a retry whose earlier run is deleted before it comes to the batch', async () => {
    const [bank, first] = await failedRun({ type: 'named' });
    const second = await retryAfterDeletion(bank, first);
    expect([await bank.stateOf(second), bank.paid]).toEqual(['FAILED', ['a']]);
    expect(await forcedPayments(bank, second)).toEqual(['a', 'z']);
  });

  it('goes on in a retry that outlives its earlier run in a sleep', async () => {
    const main = durable(async ({ runParts, sleep }) => {
      for (const name of ['a', 'z', 'reminder']) {
        if (name === 'reminder') await sleep('grace', '5h');
        if ((await runParts(name, [{ name, type: 'pay', payload: name }])).failed > 0) throw new Error('unpaid');
      }
    });
    const [bank, first] = await failedRun({ type: 'main' }, ['z'], { main });
    const second = await bank.retry(first, onlyFailed);
    await outlive(bank, first);
    await bank.stage.advance(300 * minuteMs);
    expect([await bank.stateOf(second.id), bank.paid]).toEqual(['SUCCEEDED', ['a', 'z', 'reminder']]);
  });
});
