/** A runner is called again after it had got beyond its first wait. That wait must give it the same results as before. */
import { describe, expect, it } from 'vitest';
import {
  DoNotRetry,
  type EndedParts,
  type NewPart,
  Outcome,
  type RunnerContext,
} from '../../../services/task-tracker/index.js';
import type { Payouts } from '../../harness/played/payouts.js';
import { minuteMs } from '../../harness/played/stage.js';
import { failedRun, type Job, onlyFailed } from './billing.js';
import { failOnce, namesIn, pay, started } from './phases.js';

/** Adds a charge for each result, and fails if one of them does. */
async function charge({ addParts, waitForParts }: RunnerContext, usage: EndedParts): Promise<void> {
  await addParts((await namesIn(usage)).map((name) => pay(`charge-${name}`)));
  if ((await waitForParts()).failed > 0) throw new DoNotRetry('parts have failed');
}

async function bill(context: RunnerContext): Promise<void> {
  await context.addParts(['0', '1'].map((name) => ({ name: `u${name}`, type: 'usage' })));
  await charge(context, await context.waitForParts());
}

async function forcedRetry(bank: Payouts, id: string): ReturnType<Payouts['retry']> {
  expect(await bank.refusalOf(id, onlyFailed)).toContain('incomplete results');
  return bank.retry(id, { ...onlyFailed, force: true });
}

describe('the charges for the results of the first wait run once', () => {
  it.each<[Job, string[]]>([
    [{ type: 'month' }, ['charge-u0', 'charge-u1']],
    [{ type: 'saving' }, ['charge-u0', 'charge-u1']],
    [{ type: 'sharded', sharding: { count: 2 } }, ['charge-0', 'charge-1']],
    [{ type: 'billingAfter', sharding: { count: 1 } }, ['charge-0', 'charge-u0', 'charge-u1']],
  ])('in a second attempt of %j', async (job, paid) => {
    const bank = await started({
      month: (context) => bill(context).then(() => failOnce(context)),
      saving: async (context) => {
        await context.save('begun');
        await bill(context);
        failOnce(context);
      },
      sharded: { run: () => 1, after: (context, shards) => charge(context, shards).then(() => failOnce(context)) },
      billingAfter: { run: () => 1, after: (context) => bill(context).then(() => failOnce(context)) },
    });
    const id = await bank.run({ ...job, max_retry_times: 1 });
    expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['SUCCEEDED', paid]);
  });

  it('in a retry that has taken over all parts with a checkpoint', async () => {
    const [bank, id] = await failedRun({ type: 'month' }, ['charge-u1'], {
      usage: () => 'measured',
      month: (context) => context.save('begun').then(() => bill(context)),
    });
    const second = await bank.retry(id, onlyFailed);
    expect([await bank.stateOf(second.id), second.paid]).toEqual(['SUCCEEDED', ['charge-u1']]);
  });
});

it.each([true, false])('a failed part after the last wait fails a second attempt, added again: %s', async (adds) => {
  const bank = await started({
    month: async (context) => {
      await context.addParts([pay('a')]);
      await context.waitForParts();
      if (adds || context.attempt === 1) await context.addParts([pay('mail')]);
      failOnce(context);
    },
  });
  bank.broken.add('mail');
  expect(await bank.stateOf(await bank.run({ type: 'month', max_retry_times: 1 }))).toBe('FAILED');
});

describe('a runner that adds its first parts again, but skips their wait', () => {
  const mail = (text: string): NewPart => ({ name: `mail-${text}`, type: 'mail', payload: text });
  const charged = async (ended: EndedParts): Promise<string[]> => (await namesIn(ended)).filter((name) => name === 'b');
  type Rest = (context: RunnerContext, ended: EndedParts) => Promise<unknown>;
  /** The runner's use of a checkpoint before its waits. */
  type Use = 'reads' | 'only saves' | 'none';
  const rests: Record<string, Rest> = {
    'adds a report': async ({ addParts }, ended) => addParts([mail((await charged(ended)).join())]),
    'adds a list': async ({ addParts }, ended) => addParts((await charged(ended)).map(mail)),
    'adds each part and waits': async ({ addParts, waitForParts }, ended) => {
      for (const name of await charged(ended)) await addParts([mail(name)]);
      await waitForParts();
    },
    'catches errors': async ({ addParts }, ended) => addParts([mail((await charged(ended)).join())]).catch(() => 0),
    'reads what it has saved': async (context, ended) => {
      await context.save(await charged(ended));
      await context.addParts((context.checkpoint as string[]).map(mail));
    },
    'saves and sleeps': async ({ save }, ended) => save(await charged(ended)).then(() => Outcome.sleep(1)),
  };

  async function run(rest: Rest | undefined, use: Use, broken: string[] = []): Promise<[string, string[]]> {
    const mails: string[] = [];
    const bank = await started({
      mail: ({ job }) => mails.push(job.text()),
      month: async (context) => {
        const checkpoint = use === 'reads' || context.attempt > 2 ? context.checkpoint : undefined;
        if (Array.isArray(checkpoint)) return context.addParts((checkpoint as string[]).map(mail));
        await context.addParts([pay('a')]);
        if (use === 'reads' ? !checkpoint : context.attempt === 1) {
          await context.waitForParts();
          await context.addParts([pay('b')]);
          if (use !== 'none') await context.save('added');
        }
        const ended = await context.waitForParts();
        failOnce(context);
        return rest?.(context, ended);
      },
    });
    for (const name of broken) bank.broken.add(name);
    return [await bank.stateOf(await bank.run({ type: 'month', max_retry_times: 1 })), mails];
  }

  it.each(Object.keys(rests))('by its checkpoint gets all results, and %s', async (name) => {
    expect(await run(rests[name], 'reads')).toEqual(['SUCCEEDED', ['b']]);
  });

  it.each(Object.keys(rests))('with a checkpoint that it has not read gets all results, and %s', async (name) => {
    expect(await run(rests[name], 'only saves')).toEqual(['SUCCEEDED', ['b']]);
  });

  // A further wait would confirm the replay.
  it.each(Object.keys(rests).filter((name) => name !== 'adds each part and waits'))(
    'for another reason fails without further work if it %s',
    async (name) => {
      expect(await run(rests[name], 'none')).toEqual(['FAILED', []]);
    },
  );

  it('by the checkpoint of an earlier run sees a charge that fails again', async () => {
    const bank: Payouts = await started({
      month: async (context) => {
        await context.addParts([pay('a')]);
        if (!context.checkpoint) await context.waitForParts().then(() => context.addParts([pay('b')]));
        await context.save('added');
        if ((await context.waitForParts()).failed > 0) throw new DoNotRetry('charges have failed');
        bank.paid.push('receipt');
      },
    });
    bank.broken.add('b');
    const second = await bank.retry(await bank.run({ type: 'month' }), onlyFailed);
    expect([await bank.stateOf(second.id), bank.paid]).toEqual(['FAILED', ['a']]);
  });

  it('for another reason cannot save too few results for its retry', async () => {
    let calls = 0;
    const bank = await started({
      month: async (context) => {
        if (context.checkpoint) return context.addParts((context.checkpoint as string[]).map((n) => pay(`mail-${n}`)));
        await context.addParts([pay('a')]);
        if (context.attempt === 1) await context.waitForParts().then(() => context.addParts([pay('b')]));
        const ended = await context.waitForParts();
        if (calls++ === 0) failOnce(context);
        return context.save(await charged(ended)).then(() => Outcome.sleep(1));
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 1 });
    const second = await forcedRetry(bank, id);
    expect([await bank.stateOf(id), await bank.stateOf(second.id), second.paid]).toEqual([
      'FAILED',
      'SUCCEEDED',
      ['mail-b'],
    ]);
  });

  it.each(['reads it after the wait', 'saves the results in it'])(
    'for another reason gets all results if it has a checkpoint and %s',
    async (name) => {
      const bank = await started({
        month: async (context) => {
          const send = (names: string[]): Promise<number> => context.addParts(names.map(mail));
          if (context.attempt > 2) return send(context.checkpoint as string[]);
          await context.addParts([pay('a')]);
          if (context.attempt === 1) await context.waitForParts().then(() => context.addParts([pay('b')]));
          if (context.attempt === 1) await context.save([]);
          const names = await charged(await context.waitForParts());
          failOnce(context);
          if (name.startsWith('reads')) return context.checkpoint && send(names);
          await context.save(names);
          throw new Error('the database is down');
        },
        mail: ({ job }): number => bank.paid.push(`mail-${job.text()}`),
      });
      const id = await bank.run({ type: 'month', max_retry_times: 2 });
      expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['a', 'b', 'mail-b']]);
    },
  );

  it('for another reason cannot save too few results over a checkpoint of the same attempt', async () => {
    const bank = await started({
      month: async (context) => {
        if (context.attempt > 2) return context.addParts((context.checkpoint as string[]).map((n) => pay(`mail-${n}`)));
        await context.save([]).then(() => context.addParts([pay('a')]));
        if (context.attempt === 1) await context.waitForParts().then(() => context.addParts([pay('b')]));
        const names = await charged(await context.waitForParts());
        failOnce(context);
        await context.save(names);
        throw new Error('the database is down');
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 2 });
    expect([await bank.stateOf(id), bank.paid]).toEqual(['FAILED', ['a', 'b']]);
  });

  it('for another reason succeeds if it reads no results', async () => {
    expect(await run(undefined, 'none')).toEqual(['SUCCEEDED', []]);
  });

  it.each<Use>(['reads', 'only saves', 'none'])(
    'sends no receipt for a failed charge (checkpoint: %s)',
    async (use) => {
      const rest: Rest = async ({ addParts, waitForParts }, { failed }) => {
        if (failed > 0) throw new DoNotRetry('charges have failed');
        await addParts([mail('b')]).then(waitForParts);
      };
      expect(await run(rest, use, ['b'])).toEqual(['FAILED', []]);
    },
  );
});

describe('a runner that replays its first wait', () => {
  const measure = async ({ addParts, waitForParts }: RunnerContext): Promise<EndedParts> =>
    addParts(['0', '1'].map((name) => ({ name: `u${name}`, type: 'usage' }))).then(waitForParts);
  const chargesOf = async (usage: EndedParts): Promise<NewPart[]> =>
    (await namesIn(usage)).map((name) => pay(`charge-${name}`));
  const charges = ['charge-u0', 'charge-u1'];

  it.each([1, 2])('and had charged %i by its own records, charges the rest', async (count) => {
    const bank: Payouts = await started({
      month: async (context) => {
        const isFirst = bank.paid.length === 0;
        const all = await chargesOf(await measure(context));
        await context.addParts(all.slice(bank.paid.length, isFirst ? count : undefined)).then(context.waitForParts);
        if (isFirst) failOnce(context);
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 1 });
    expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['SUCCEEDED', charges]);
  });

  it.each([1, 2])('and then reads in its checkpoint that it had charged %i, charges each once', async (count) => {
    const bank = await started({
      month: async (context) => {
        const all = (await chargesOf(await measure(context))).filter(({ name = '' }) => name.startsWith('charge-u'));
        await context.addParts(context.checkpoint ? all.slice(count) : all.slice(0, count));
        await context.save('added').then(context.waitForParts);
        failOnce(context);
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 1 });
    expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['SUCCEEDED', charges]);
  });

  it('and saves each stage without ever reading it, goes on', async () => {
    const bank = await started({
      month: async (context) => {
        await context.save('measuring');
        const all = await chargesOf(await measure(context));
        await context.save('charging');
        await context.addParts(all.filter(({ name = '' }) => name.startsWith('charge-u'))).then(context.waitForParts);
        failOnce(context);
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 1 });
    expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['SUCCEEDED', charges]);
  });

  it.each([
    [true, 'SUCCEEDED'],
    [false, 'FAILED'],
  ])('after it has read its checkpoint never charges its charges (selects by name: %s)', async (selects, state) => {
    const bank = await started({
      month: async (context) => {
        if (!context.checkpoint) await context.save('begun');
        const all = await chargesOf(await measure(context));
        await context.addParts(all.filter(({ name = '' }) => !selects || name.startsWith('charge-u')));
        await context.waitForParts();
        failOnce(context);
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 1 });
    expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual([state, charges]);
  });
});

it('a runner that skips first parts adds no unnamed charge, whose number would be new', async () => {
  const bank = await started({
    usage: ({ job }) => job.text(),
    month: async (context) => {
      const open = context.attempt === 1 ? ['a', 'b'] : ['c', 'd', 'e', 'f'];
      await context.addParts(open.map((name) => ({ name, type: 'usage', payload: name })));
      const ended = await context.waitForParts();
      const parts: NewPart[] = [];
      for await (const { result } of ended.results()) parts.push({ type: 'pay', payload: result });
      await context.addParts(parts).then(context.waitForParts);
      failOnce(context);
    },
  });
  const id = await bank.run({ type: 'month', max_retry_times: 1 });
  expect([await bank.stateOf(id), bank.paid.toSorted()]).toEqual(['FAILED', ['a', 'b']]);
});

describe('a runner that goes on elsewhere gets all parts', () => {
  it.each([[[]], [['c']], [['a']]])('in a loop over the open work %j', async (stillOpen) => {
    let [open, seen] = [['a', 'b'], [] as string[]];
    const bank = await started({
      month: async (context) => {
        for (const name of open) await context.addParts([pay(name)]).then(context.waitForParts);
        open = stillOpen;
        failOnce(context);
        seen = await namesIn(await context.waitForParts());
      },
    });
    await bank.run({ type: 'month', max_retry_times: 1 });
    expect(seen).toEqual([...new Set(['a', 'b', ...stillOpen])]);
  });

  it('with a warning if it skips only the adding', async () => {
    let seen: string[] = [];
    const bank = await started({
      month: async (context) => {
        if (!context.checkpoint) await context.addParts([pay('a')]).then(() => context.save('added'));
        seen = await namesIn(await context.waitForParts());
        await context.addParts([pay('b')]).then(context.waitForParts);
        failOnce(context);
      },
    });
    const id = await bank.run({ type: 'month', max_retry_times: 1 });
    const lines = await bank.stage.during(bank.stage.client.logs({ instance_id: id }));
    expect([seen, lines.map(({ text }) => text)]).toEqual([['a', 'b'], [expect.stringContaining('by name')]]);
  });

  it('if it waits before it adds a round and sleeps', async () => {
    let seen: string[] = [];
    const bank = await started({
      month: async ({ addParts, waitForParts }) => {
        seen = await namesIn(await waitForParts());
        return seen.length > 0 ? 'done' : addParts([pay('a')]).then(() => Outcome.sleep(minuteMs));
      },
    });
    await bank.run({ type: 'month' });
    await bank.stage.advance(5 * minuteMs);
    expect(seen).toEqual(['a']);
  });
});
