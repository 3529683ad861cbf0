import { describe, expect, it } from 'vitest';
import { durable, type DurableContext, StepFailed } from '../../../services/task-tracker/index.ts';
import { played } from '../../kit/played.ts';
import { cutText } from '../../kit/real-names.ts';

const tooLong = `${'長'.repeat(333)}..`;

describe('a submit', () => {
  it.each([
    ['a\nb', 'control characters'],
    ['a\u0085b', 'control characters'],
    [tooLong, 'it has 1,001 bytes'],
    [cutText, 'half of a character'],
    ['a ', 'white space'],
    ['\u3000订单', 'white space'],
  ])('refuses the task id %j with the cause', async (task_id, cause) => {
    const { client } = await played({});
    await expect(client.submit({ task_id, node_group: 'g' })).rejects.toThrow(cause);
  });

  it.each(['limit_key', 'request_id'])('refuses a cut %s, and takes a whole one', async (field) => {
    const { client } = await played({});
    await expect(client.submit({ task_id: 't', node_group: 'g', [field]: cutText })).rejects.toMatchObject({ field });
    expect((await client.submit({ task_id: 't', node_group: 'g', [field]: 'Danke 👍' })).outcome).toBe(
      'SUBMIT_OUTCOME_ACCEPTED',
    );
  });
});

it('no signal can pass for the decision about an approval', async () => {
  const { client } = await played({});
  const run = await client.submit({ task_id: 't', node_group: 'g' });
  await expect(client.signal(run, '@decision', '{}')).rejects.toThrow('approvals use that signal');
  expect(await client.signal(run, '@decisions')).toBe(run.instance_id);
});

describe('a durable runner that has charged', () => {
  type Call = (context: DurableContext) => Promise<unknown>;

  /** Runs a saga around a call, with a replay after its refund. */
  async function saga(call: Call): Promise<{ effects: string[]; message: string }> {
    const effects: string[] = [];
    const run = durable(async (context) => {
      await context.step('charge', () => void effects.push('charge'));
      try {
        await call(context);
        return 'done';
      } catch (error) {
        if (!(error instanceof StepFailed)) throw error;
        await context.step('refund', () => void effects.push('refund'));
        await context.sleep('replay', '1m');
        return error.message;
      }
    });
    const part = (): void => {
      if (effects.at(-1) !== 'part') effects.push('part');
    };
    const lts = await played({ workers: [{ nodeGroup: 'g', runners: { saga: run, default: part } }] });
    const submitted = await lts.client.submit({ task_id: 't', node_group: 'g', type: 'saga' });
    await lts.advance('1h');
    return { effects, message: (await lts.client.get(submitted)).message };
  }

  it.each<[string, Call]>([
    ['the name of a step is "a\\nb"', ({ step }) => step('a\nb', () => 1)],
    ['the name of a step is undefined', ({ sleep }) => sleep(undefined as never, '1s')],
    ['it has 1,001 bytes', ({ step }) => step(tooLong, () => 1)],
    ['the end of pause is "3 days"', ({ sleep }) => sleep('pause', '3 days')],
    ['the timeout of wait is "soon"', ({ waitFor }) => waitFor('wait', ['paid'], 'soon')],
    ['execution_timeout is "1 hour"', ({ step }) => step('ship', () => 1, { execution_timeout: '1 hour' })],
    ['the signals of wait[0] is ""', ({ waitFor }) => waitFor('wait', [''])],
    ['half of a character', ({ receive }) => receive('next', cutText)],
    ['the name of a batch is ""', ({ runParts }) => runParts('', [])],
    ['the name of a part is "a\\tb"', ({ runParts }) => runParts('rows', [{ name: 'a\tb' }])],
    ['the name of a part is ""', ({ addParts }) => addParts([{ name: '' }])],
  ])('refunds once after an invalid value: %s', async (text, call) => {
    const { effects, message } = await saga(call);
    expect(effects).toEqual(['charge', 'refund']);
    expect(message).toContain(text);
    expect(message).not.toContain('task_id');
  });

  const rows = [...Array.from({ length: 400 }, (_, row) => ({ name: `row ${row}` })), { name: 'last\r' }];

  it.each<[string, Call]>([
    ['runParts', ({ runParts }) => runParts('rows', rows)],
    ['addParts', ({ addParts }) => addParts(rows)],
  ])('starts no part of an array with an invalid name in %s', async (_name, call) => {
    expect((await saga(call)).effects).toEqual(['charge', 'refund']);
  });

  it('refunds only after the parts that came from a source before the invalid name have ended', async () => {
    expect((await saga(({ runParts }) => runParts('rows', rows.values()))).effects).toEqual([
      'charge',
      'part',
      'refund',
    ]);
  });

  it('catches each of several equal invalid names', async () => {
    const { message } = await saga(async ({ step }) => {
      await step('', () => 1).catch(() => undefined);
      await step('', () => 1);
    });
    expect(message).toContain('the name of a step is ""');
  });

  it('sleeps on although a replay computes a negative duration', async () => {
    const call: Call = async ({ step, sleep, now }) => {
      const end = await step('end', () => now() + 60_000);
      await sleep('pause', end - now() - 1);
    };
    expect(await saga(call)).toEqual({ effects: ['charge'], message: 'done' });
  });

  it.each<[string, Call]>([
    ['two steps are named charge', ({ step }) => step('charge', () => 1)],
    ['give a function', ({ step }) => step('ship', 1 as never)],
    ['there is no such field', ({ step }) => step('ship', () => 1, { tries: 1 } as never)],
  ])('fails without its catch after other misuse: %s', async (text, call) => {
    expect(await saga(call)).toEqual({ effects: ['charge'], message: expect.stringContaining(text) });
  });
});
