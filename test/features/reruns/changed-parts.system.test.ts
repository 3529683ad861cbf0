/** After a fix of its code or its data, a runner adds other parts in its retry than in the failed run. */
import { describe, expect, it } from 'vitest';
import type { NewPart } from '../../../services/task-tracker/index.ts';
import { type Payouts, task } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';
import { failedRun, type Job, retryEvenIfCompleted } from './billing.ts';

const named = (name: string, payload = name, type = 'customer'): NewPart => ({ name, type, payload });

interface Month {
  bank: Payouts;
  id: string;
  /** Retries the newest run, whose runner now adds these parts. */
  again: (...parts: NewPart[]) => Promise<{ paid: string[]; end: string }>;
}

async function failedMonth(first: NewPart[], broken = ['book z'], job: Job = {}): Promise<Month> {
  let list = first;
  const [bank, id] = await failedRun({ type: 'listed', ...job }, broken, {
    listed: ({ addParts }) => addParts(list),
    regions: ({ addParts }) => addParts([{ name: 'north', type: 'listed', on_worker_loss: 'REQUEUE' }]),
  });
  let newest = id;
  const again: Month['again'] = async (...parts) => {
    list = parts;
    const retry = await retryEvenIfCompleted(bank, newest);
    newest = retry.id;
    const { message } = await bank.stage.during(bank.stage.client.get(task));
    return { paid: retry.paid, end: `${await bank.stateOf(newest)} ${message}` };
  };
  return { bank, id, again };
}

const succeeded = (...paid: string[]): object => ({ paid, end: expect.stringMatching(/^SUCCEEDED/) });
const failed = (text: string, ...paid: string[]): object => ({ paid, end: expect.stringMatching(`^FAILED .*${text}`) });

describe('a durable part with other content', () => {
  it.each([
    ['a', 0],
    ['z', 0],
    ['a', 1],
  ])('is refused: %s, after %i retries', async (name, retries) => {
    const parts = [named('a'), named('z')];
    const { bank, again } = await failedMonth(parts);
    bank.broken.add('book z');
    if (retries > 0) await again(...parts);
    bank.repair();
    expect(await again(named(name, 'other'))).toEqual(failed('earlier content'));
    expect(await again(...parts)).toEqual(succeeded('book z'));
  });

  it('runs if none of its steps had succeeded', async () => {
    const { again } = await failedMonth([named('z')], ['charge z']);
    expect(await again(named('z', 'y'))).toEqual(succeeded('charge y', 'book y'));
  });

  it('takes the result of its own retry with that content', async () => {
    const { bank, id, again } = await failedMonth([named('z')], ['charge z']);
    expect((await bank.retry(await bank.part(id, 'z'), { payload: 'y' })).paid).toEqual(['charge y', 'book y']);
    expect(await again(named('z', 'y'))).toEqual(succeeded());
  });
});

it('a plain part with other content runs again, with a warning', async () => {
  const { bank, again } = await failedMonth([named('a', 'a', 'pay'), named('z', 'z', 'pay')], ['z']);
  expect(await again(named('a', 'b', 'pay'), named('z', 'z', 'pay'))).toEqual(succeeded('b', 'z'));
  const lines = await bank.stage.during(bank.stage.client.logs(task));
  expect(lines.map(({ text }) => text)).toEqual([expect.stringContaining('part a')]);
});

it('a succeeded at-most-once part with other content is refused', async () => {
  const once = (payload: string): NewPart => ({ ...named('a', payload, 'pay'), on_worker_loss: 'FAIL' });
  const { again } = await failedMonth([once('a'), named('z', 'z', 'pay')], ['z']);
  expect(await again(once('b'))).toEqual(failed('at-most-once.*earlier content'));
  expect(await again(once('a'), named('z', 'z', 'pay'))).toEqual(succeeded('z'));
});

it('a retry does not succeed without a part whose own retry still runs', async () => {
  const { bank, id, again } = await failedMonth([named('z', 'z', 'pay')], ['z']);
  bank.slow.add('z');
  const alone = await bank.retry(await bank.part(id, 'z'));
  expect(await again()).toEqual(failed(alone.id));
});

it.each([[['1']], [['1', '2']]])(
  'parts with equal content and the ids %j as names do not stand for others',
  async (ids) => {
    const { again } = await failedMonth(ids.map((name) => named(name, 'z')));
    expect(await again(named('3', 'z'))).toEqual(failed('partly done', 'charge z', 'book z'));
  },
);

it('a half-done part among more than 1,000 failed ones fails the retry that leaves it out', async () => {
  const others = Array.from({ length: 1_100 }, (_each, at) => named(String(5_001 + at), 'y', 'pay'));
  const { bank, again } = await failedMonth([named('5000', 'z'), ...others], ['book z', 'y']);
  expect(await again()).toEqual(failed('partly done.* 5000 '));
  expect(bank.paid).toEqual(['charge z']);
});

it('a half-done part of a part fails the retry that leaves it out', async () => {
  const { bank, id, again } = await failedMonth([named('a'), named('z')], ['book z'], { type: 'regions' });
  expect(await again(named('a'))).toEqual(failed(await bank.part(id, 'z')));
  expect(await again(named('a'), named('z'))).toEqual(succeeded('book z'));
});

it.each<Job>([{}, { on_worker_loss: 'FAIL' }, { type: 'regions' }, { type: 'regions', on_worker_loss: 'FAIL' }])(
  'a deployment during the retry of %j does not hide a half-done part',
  async (job) => {
    const { bank, again } = await failedMonth([named('z'), named('y')], ['book z', 'charge y'], job);
    bank.slow.add('book y');
    await again(named('y'));
    await bank.deploy();
    await bank.stage.advance(30 * minuteMs);
    const { state, message } = await bank.stage.during(bank.stage.client.get(task));
    expect([state, message]).toEqual(['INSTANCE_STATE_FAILED', expect.stringContaining('partly done')]);
  },
);

it.each(['1', '3'])('the part named %s does not get the checkpoint of another number', async (name) => {
  const { again } = await failedMonth([named('1', 'a'), named('2', 'z')]);
  expect(await again(named(name, 'z'))).toEqual(failed('partly done as part 2'));
  expect(await again(named('2', 'z'))).toEqual(succeeded('book z'));
});

it('a durable part with other content is also refused if the ids in the names count from 1', async () => {
  const { again } = await failedMonth([named('1', 'a'), named('2', 'z')]);
  expect(await again(named('2', 'other'))).toEqual(failed('earlier content'));
});

it.each(['0', '1', 'ann'])(
  'the half-done part %s with a plain checkpoint is refused with other content',
  async (name) => {
    const { again } = await failedMonth([named(name, '10', 'saving')], ['z']);
    expect(await again(named(name, '11', 'saving'))).toEqual(failed('earlier content'));
    expect(await again(named(name, '10', 'saving'))).toEqual(succeeded('z'));
  },
);

it('a renumbered part is refused if it had done work, also in a list that counts from 0', async () => {
  const { again } = await failedMonth([named('0', 'a', 'pay'), named('1', 'z')]);
  expect(await again(named('0', 'z'))).toEqual(failed('partly done as part 1'));
});

it('a renumbered part runs if it had done no work', async () => {
  const { again } = await failedMonth([named('1', 'a'), named('2', 'z')], ['charge z']);
  expect(await again(named('1', 'z'))).toEqual(succeeded('charge z', 'book z'));
});
