/** The rules of `runParts` beyond the styles of `test/features/parts/batches/`. */
import { describe, expect, it } from 'vitest';
import {
  DoNotRetry,
  durable,
  type EndedParts,
  type NamedPart,
  Outcome,
  type Runner,
} from '../../../services/task-tracker/index.ts';
import { Payouts, task } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';
import { failedRun, onlyFailed } from './billing.ts';

const pays = (...names: string[]): NamedPart[] => names.map((name) => ({ name, type: 'pay', payload: name }));
const many = (prefix: string, length: number): string[] => Array.from({ length }, (_, at) => prefix + at);

/** Returns the names of a batch. Throws if a part has failed. */
async function namesOf(batch: Promise<EndedParts> | EndedParts): Promise<string> {
  const [{ failed, results }, names] = [await batch, [] as string[]];
  if (failed > 0) throw new DoNotRetry(`${failed} failed`);
  for await (const { name } of results()) names.push(name);
  return names.join();
}

/** Runs a runner while the payment to z is broken. */
const run = (main: Runner, more = {}): Promise<[Payouts, string]> =>
  failedRun({ type: 'main' }, ['z'], { main, ...more });

/** Starts a runner while the payment to "slow" takes ten minutes. */
async function start(main: Runner, more = {}): Promise<Payouts> {
  const bank = await Payouts.start(() => ({ main, ...more }));
  await bank.startWorker();
  bank.slow.add('slow');
  await bank.run({ type: 'main' });
  return bank;
}

async function endOf({ stage }: Payouts): Promise<string> {
  const { state, message } = await stage.during(stage.client.get(task));
  return `${state.replace('INSTANCE_STATE_', '')} ${message}`;
}

/** Returns a function that yields one list in each call. */
function inTurn(...lists: NamedPart[][]): () => NamedPart[] {
  return () => lists.shift() ?? [];
}

describe('a retry', () => {
  it('keeps the checkpoint and the order, and gives new content only to failed parts', async () => {
    const given = inTurn(
      pays('b', 'z', 'a'),
      ['new', 'a', 'z'].map((name) => ({ name, type: 'pay', payload: `${name} 2` })),
    );
    const [bank, id] = await run(async ({ runParts, checkpoint, save }) => {
      await save('saved');
      return `${String(checkpoint)} ${await namesOf(runParts('pay', given()))}`;
    });
    expect((await bank.retry(id, onlyFailed)).paid).toEqual(['new 2', 'z 2']);
    expect(await endOf(bank)).toBe('SUCCEEDED saved b,z,a,new');
  });

  it('takes numbers for names, and not for positions', async () => {
    const numbered = (...payloads: string[]): NamedPart[] =>
      payloads.map((payload, at) => ({ name: `${at + 1}`, type: 'pay', payload }));
    const given = inTurn(numbered('a', 'z'), numbered('b', 'z', 'a'));
    const [bank, id] = await run(({ runParts }) => namesOf(runParts('pay', given())));
    expect((await bank.retry(id, onlyFailed)).paid).toEqual(['z', 'a']);
  });

  it('finds a large batch behind a retry that never came to it', async () => {
    const names = [...many('p', 300), 'z'];
    let calls = 0;
    const [bank, id] = await run(({ runParts }) =>
      ++calls === 2 ? Outcome.failed('early') : namesOf(runParts('pay', calls === 1 ? pays(...names) : [])),
    );
    expect((await bank.retry((await bank.retry(id, onlyFailed)).id, onlyFailed)).paid).toEqual(['z']);
    expect(await endOf(bank)).toBe(`SUCCEEDED ${names.join()}`);
  });

  it.each([
    ['leaves out', [], 'z'],
    ['corrects', [{ name: 'z', type: 'pay', payload: 'y' }], 'y'],
  ])('runs a failed part that its adder %s', async (_how, again, paid) => {
    const [outer, inner] = [inTurn([{ name: 'north', type: 'region' }]), inTurn(pays('a', 'z'), again)];
    const region: Runner = ({ addParts }) => addParts(inner());
    const [bank, id] = await run(({ runParts }) => namesOf(runParts('pay', outer())), { region });
    expect((await bank.retry(id, onlyFailed)).paid).toEqual([paid]);
    expect(await endOf(bank)).toBe('SUCCEEDED north,a,z');
  });

  it('lets a half-done part go on with other content', async () => {
    const [bank, id] = await run(({ runParts, instanceId }) =>
      namesOf(runParts('pay', [{ name: 'both', type: 'saving', payload: instanceId }])),
    );
    expect((await bank.retry(id, onlyFailed)).paid).toEqual(['z']);
  });
});

describe('names', () => {
  it('one of another batch is refused, also in a retry that skips that batch', async () => {
    const [bank, id] = await run(async ({ runParts, checkpoint, save }) => {
      if (!checkpoint) await runParts('measure', pays('a')).then(() => save(1));
      await runParts('charge', pays('a'));
    });
    expect(await endOf(bank)).toMatch(/^FAILED .*belongs to batch measure/);
    await bank.retry(id, onlyFailed);
    expect(await endOf(bank)).toMatch(/^FAILED .*belongs to batch measure/);
  });

  it('two equal parts with one name run once', async () => {
    const bank = await start(({ runParts }) => runParts('pay', pays('a', 'a', 'b')));
    expect([bank.paid, await endOf(bank)]).toEqual([['a', 'b'], expect.stringMatching(/^SUCCEEDED/)]);
  });

  it('two different parts with one name fail the run', async () => {
    const bank = await start(({ runParts }) =>
      runParts('pay', [...pays('b'), { name: 'b', type: 'pay', payload: 'c' }]),
    );
    expect(await endOf(bank)).toMatch(/^FAILED .*part b was refused: two different parts/);
  });

  it.each<[string, Runner]>([
    ['has no name', ({ addParts }) => addParts([{ type: 'pay' } as never])],
    ['cannot wait', ({ runParts }) => runParts('inner', pays('a'))],
  ])('a part that adds parts learns that one %s', async (text, region) => {
    const main: Runner = async ({ runParts }) =>
      (await runParts('pay', [{ name: 'north', type: 'region' }])).results()[Symbol.asyncIterator]().next();
    const bank = await start(main, { region });
    expect([await endOf(bank), bank.paid]).toEqual([expect.stringContaining(text), []]);
  });
});

describe('the wait', () => {
  it('covers only its batch, and outlasts a restart of the tracker', async () => {
    const bank = await start(({ runParts }) =>
      Promise.all([
        namesOf(runParts('long', pays('slow', 'c'))),
        runParts('first', pays('a')).then(() => namesOf(runParts('second', pays('b')))),
      ]),
    );
    expect(bank.paid).toContain('b');
    await bank.stage.restartTracker();
    await bank.stage.advance(10 * minuteMs);
    expect(await endOf(bank)).toBe('SUCCEEDED ["slow,c","b"]');
  });

  it('does not end by the cancel of its run', async () => {
    const ends: EndedParts[] = [];
    const bank = await start(async ({ runParts }) => ends.push(await runParts('pay', [{ name: 'a', type: 'absent' }])));
    await bank.stage.during(bank.stage.client.cancel(task));
    await bank.stage.advance(minuteMs);
    expect([await endOf(bank), ends]).toEqual([expect.stringMatching(/^CANCELLED/), []]);
  });

  it('leaves failures to the runner, also if a later attempt skips the batch', async () => {
    const [bank] = await run(
      async ({ runParts, checkpoint, save }) =>
        checkpoint ?? save((await runParts('pay', pays('z'))).failed).then(() => Outcome.sleep(1)),
    );
    await bank.stage.advance(minuteMs);
    expect(await endOf(bank)).toBe('SUCCEEDED 1');
  });

  it.each([
    ['a', 'SUCCEEDED '],
    ['z', 'FAILED 1 part did not succeed'],
  ])('that is not awaited decides the end of the run: %s', async (name, end) => {
    const [bank] = await run(({ runParts }) => void runParts('pay', pays(name)));
    expect(await endOf(bank)).toBe(end);
  });

  it('covers given parts that addParts has stored, with their parts', async () => {
    const north = [{ name: 'north', type: 'batch' }];
    const [bank] = await failedRun({ type: 'main' }, [], {
      main: ({ attempt, addParts, runParts }) =>
        attempt === 1
          ? addParts([...north, ...pays('other')]).then(() => Outcome.sleep(1))
          : namesOf(runParts('pay', north)),
    });
    await bank.stage.advance(minuteMs);
    expect([await endOf(bank), bank.paid.length]).toEqual(['SUCCEEDED north,a,z', 3]);
  });

  it('reads no more rows after large batches than before them', async () => {
    const costs: number[] = [];
    const bank: Payouts = await Payouts.start(() => ({
      main: async ({ runParts }) => {
        for (const [at, size] of [10, 1_000, 10].entries()) {
          const before = bank.stage.rowsRead;
          await namesOf(runParts(`page ${at}`, pays(...many(`${at}-`, size))));
          costs.push(bank.stage.rowsRead - before);
        }
      },
    }));
    await bank.startWorker();
    await bank.run({ type: 'main' });
    const [first = 0, large = 0, last] = costs;
    expect(large).toBeGreaterThan(1_000);
    expect(large).toBeLessThan(4_000);
    expect(first).toBeLessThan(100);
    expect(last).toBeLessThan(2 * first);
  });
});

it('reading a truncated result fails the run, unlike reading a truncated error', async () => {
  const read: unknown[] = [];
  const main: Runner = async ({ runParts }) => {
    const { results } = await runParts(
      'export',
      ['error', 'result'].map((name) => ({ name, type: name })),
    );
    for await (const part of results()) {
      read.push(part.truncated);
      read.push(part.result[0]);
    }
  };
  const bank = await start(main, { error: () => Outcome.failed('e'.repeat(70_000)), result: () => 'r'.repeat(70_000) });
  expect(read).toEqual([true, 'e', false, 'r']);
  expect(await endOf(bank)).toMatch(/^SUCCEEDED/);
});

it('the hooks of shards have batches of their own', async () => {
  const [bank, id] = await failedRun({ type: 'main', sharding: { count: 2 } }, ['y', 'z'], {
    main: {
      before: async ({ runParts }) => (await runParts('prepare', pays('a', 'y'))).failed,
      run: () => 1,
      after: async ({ runParts }, shards) =>
        `${await namesOf(shards)} ${await namesOf(runParts('close', pays('b', 'z')))}`,
    },
  });
  expect((await bank.retry(id, onlyFailed)).paid).toEqual(['y', 'z']);
  expect(await endOf(bank)).toBe('SUCCEEDED 0,1 b,z');
});

describe('in a durable runner', () => {
  it.each(['outside', 'inside'])('a refund after a failed batch %s a step stops a retry', async (where) => {
    const [bank, id] = await run(
      durable(async ({ runParts, step }) => {
        const pay = async (): Promise<number> => (await runParts('pay', pays('a', 'z'))).failed;
        if ((await (where === 'inside' ? step('all', pay) : pay())) === 0) return;
        await step('refund', () => 1);
        throw new DoNotRetry('refunded');
      }),
    );
    expect(await bank.refusalOf(id, onlyFailed)).toContain('failed parts');
    const forced = await bank.retry(id, { ...onlyFailed, force: true, from_steps: where === 'inside' ? ['all'] : [] });
    expect([forced.paid, await endOf(bank)]).toEqual([['z'], 'SUCCEEDED ']);
  });

  it('a failure of a part that only a replay has given is noticed too', async () => {
    const given = inTurn(pays('a'), pays('z'));
    const [bank, id] = await run(
      durable(async ({ runParts, step, sleep }) => {
        await runParts('pay', given());
        await sleep('pause', 1_000);
        await step('refund', () => 1);
        throw new DoNotRetry('refunded');
      }),
    );
    expect(await bank.refusalOf(id, onlyFailed)).toContain('failed parts');
  });

  it('other branches go on during a batch, and a race with it ends alike in each attempt', async () => {
    const bank = await start(
      durable(async ({ runParts, sleep }) => {
        const first = await Promise.race([namesOf(runParts('pay', pays('slow'))), sleep('limit', '2m')]);
        await sleep('pause', '20m');
        return `${first ?? 'late'} ${await namesOf(runParts('pay', pays('a')))}`;
      }),
    );
    await bank.stage.advance(25 * minuteMs);
    expect(await endOf(bank)).toBe('SUCCEEDED late slow,a');
  });
});
