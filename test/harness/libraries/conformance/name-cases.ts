// Cases for the rule that a name is any text, and for a text that was cut in the middle of an emoji.
import { expect } from 'vitest';
import { batchOf } from '../../../../shared/workflow/batches.ts';
import { cutText, realNames } from '../../../kit/real-names.ts';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';

const mendedText = cutText.toWellFormed();
const nameLines = realNames.join('\n');
/** A run can have 16 signals. */
const signalledRuns = Object.entries({ signalled: realNames.slice(0, 16), 'signalled-too': realNames.slice(16) });
const signalValue = (name: string): string => `value of ${name}`;

async function submitSignalled(stage: Stage, task: string, names: readonly string[]): Promise<void> {
  await stage.submit(task, { do: 'signals', text: names.join('\n') });
  for (const name of names) await stage.client.signal(stage.nameOf(task), name, signalValue(name));
}

async function expectRanOnce(stage: Stage, task: string, result: string): Promise<void> {
  expect(await stage.ended(task)).toBe(`SUCCEEDED: ${result}`);
  expect([task, stage.count('done', task)]).toEqual([task, 1]);
}

async function expectTaskIds(stage: Stage, report: readonly string[]): Promise<void> {
  for (const name of realNames) await expectRanOnce(stage, name, name);
  expect(report.filter((line) => line.startsWith('found '))).toEqual(realNames.map((name) => `found ${name}`));
  const { instances } = await stage.client.list({ node_group: `${stage.group}-idle`, page_size: 100 });
  expect(Object.fromEntries(instances.map(({ job, state }) => [job?.task_id, state]))).toEqual(
    Object.fromEntries(realNames.map((name, at) => [name, `INSTANCE_STATE_${at % 2 === 0 ? 'CANCELLED' : 'READY'}`])),
  );
}

async function expectCutTexts(stage: Stage, report: readonly string[]): Promise<void> {
  expect(report.filter((line) => line.startsWith('refused '))).toEqual(
    ['task_id', 'limit_key', 'request_id'].map((field) => expect.stringMatching(`^refused INVALID_ARGUMENT.*${field}`)),
  );
  await expectRanOnce(stage, 'cut', 'ok');
  await expectRanOnce(stage, 'healthy', 'ok');
  expect((await stage.get('cut')).job).toMatchObject({ title: mendedText, ext_params: { name: mendedText } });
  if (!stage.has('submit-many')) return;
  expect(report).toContain('many ,INVALID_ARGUMENT,');
  for (const task of ['before-cut', 'after-cut']) await expectRanOnce(stage, task, 'ok');
}

export const nameCases: readonly Case[] = [
  {
    name: 'any text is a task id or the name of a signal; a cut title is mended, and a cut name is refused',
    needs: ['names'],
    setup: { startsWorkerLater: true },
    play: async (stage) => {
      const report = await stage.submitNames(realNames);
      for (const [task, names] of signalledRuns) await submitSignalled(stage, task, names);
      // The first poll has two slots, and so gets the cut job together with the healthy one.
      stage.startWorker();
      await expectCutTexts(stage, report);
      await expectTaskIds(stage, report);
      for (const [task, names] of signalledRuns) await expectRanOnce(stage, task, names.map(signalValue).join());
    },
  },
  {
    name: 'half of an emoji in a result is mended',
    needs: ['names'],
    play: async (stage) => expect(await stage.run('cut-result', { do: 'cut' })).toBe(`SUCCEEDED: ${mendedText}`),
  },
  {
    name: 'any text is the name of a part, and each name is another part',
    needs: ['parts'],
    play: async (stage) => {
      const parts = Object.fromEntries(realNames.map((name, at) => [name, { do: 'return', text: `r${at}` }]));
      const results = realNames.map((name, at) => `${name}=r${at}`).toSorted();
      expect(await stage.run('named', { do: 'parts', parts, wait: true })).toBe(`SUCCEEDED: ${results.join()}`);
      expect(realNames.map((name) => stage.count('done', name))).toEqual(realNames.map(() => 1));
    },
  },
  {
    name: 'any text is the name of a batch',
    needs: ['batches'],
    play: async (stage) => {
      expect(await stage.run('batches', { do: 'batches', text: nameLines })).toBe(`SUCCEEDED: ${nameLines}`);
      const { instances } = await stage.client.list({ parent: (await stage.get('batches')).instance_id });
      expect(Object.fromEntries(instances.map(({ job }) => [job?.task_id, batchOf(job?.parent)]))).toEqual(
        Object.fromEntries(realNames.map((name, at) => [`member-${at}`, name])),
      );
    },
  },
  {
    name: 'the error for an invalid name says that it is that of a part or batch',
    needs: ['parts', 'batches'],
    play: async (stage) => {
      for (const [at, name] of [cutText, 'a\tb', `${'長'.repeat(333)}..`].entries()) {
        const parts = { [name]: { do: 'return' } };
        expect(await stage.run(`bad-part-${at}`, { do: 'parts', parts })).toMatch(/^FAILED: .*the name of a part is/);
        const batch = await stage.run(`bad-batch-${at}`, { do: 'batches', text: name });
        expect(batch).toMatch(/^FAILED: .*the name of a batch is/);
      }
    },
  },
];
