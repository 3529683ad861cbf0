import { appendFileSync, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import type * as Library from '../../services/task-tracker/index.ts';
import type * as TypedLibrary from '../../services/task-tracker/job-type.ts';
import { addAndWait, formerParts } from './former-parts.ts';

// Runners of scenario-marks.ts. They use the library of the release whose worker loads them.
const libraryUrl = process.env['UPGRADE_LIBRARY'] ?? '';
const { DoNotRetry, durable } = (await import(libraryUrl)) as typeof Library;
const { jobType } = (await import(new URL('job-type.js', libraryUrl).href)) as typeof TypedLibrary;
const effectsFile = process.env['UPGRADE_EFFECTS'] ?? '';
// Several workers start before the upgrade, so the file of effects does not tell. This one is written last.
const isUpgraded = existsSync(join(dirname(effectsFile), 'printed.json'));

const record = (effect: string): void => appendFileSync(effectsFile, `${effect}\n`);
const untilKilled = (): Promise<void> => (isUpgraded ? Promise.resolve() : new Promise(() => {}));
/** Removes the stack trace, which would store the path of this file. */
const withoutStack = (error: Error): Error => Object.assign(error, { stack: `${error.name}: ${error.message}` });

function failBeforeUpgrade(message: string): void {
  if (!isUpgraded) throw withoutStack(new DoNotRetry(message));
}

/** A part that only the worker with the tag `parts` runs, and that does not end before the upgrade. */
const slowPartOf = ({ taskId }: Library.RunnerJob): Library.NamedPart => ({
  name: 'slow',
  type: 'slow',
  payload: `${taskId} part`,
  placement: { tags: ['parts'] },
});

/** Returns parts without names. Two have the same content, which only their order tells apart. */
const unnamedPartsOf = ({ taskId }: Library.RunnerJob, lastType: string): Partial<Library.NewPart>[] => [
  { type: 'record', payload: `${taskId} twin` },
  { type: 'record', payload: `${taskId} twin` },
  { type: lastType, payload: `${taskId} last` },
];

/** Before the upgrade, the workers know only orders with numbers. */
const orderId: z.ZodType<string | number> = isUpgraded ? z.string() : z.number();
const order = jobType({ type: 'order', node_group: 'bank', payload: orderId });

export const runners: Library.Runners = {
  ...order.runner((id) => record(`unread ${id}`)),
  probe: () => undefined,
  record: ({ job }) => record(job.text()),
  /** Ignores a cancel. */
  slow: ({ job }) => {
    record(job.text());
    return untilKilled();
  },
  failing: ({ job }) => {
    record(job.text());
    failBeforeUpgrade('the printer is down');
  },
  /** Returns while its part goes on. */
  returns: async ({ job, addParts }) => {
    await addParts([slowPartOf(job)]);
    record(`${job.taskId} runner`);
    return 'kept outcome';
  },
  /** The same after a step whose result is larger than a checkpoint, which makes a chunk. */
  'returns-with-chunks': durable(async ({ job, step, addParts }) => {
    await step('load', () => 'Zürich '.repeat(20_000));
    await addParts([slowPartOf(job)]);
    record(`${job.taskId} runner`);
    return 'kept outcome';
  }),
  /** Is cut off after a step that makes a chunk. */
  chunks: durable(async ({ step }) => {
    const text = await step('load', () => {
      record('chunks load');
      return 'Zürich '.repeat(20_000);
    });
    await step('count', () => {
      record(`chunks count ${text.length}`);
      return untilKilled();
    });
  }),
  /** Its first attempt fails while its part goes on. */
  retrying: async ({ job, attempt, addParts }) => {
    record(`${job.taskId} attempt ${attempt}`);
    await addParts([slowPartOf(job)]);
    if (attempt === 1) throw withoutStack(new Error('the shop is down'));
  },
  /** Its payload is the type of its last part. With the present library, it names the parts. */
  unnamed: async (context) => {
    const parts = unnamedPartsOf(context.job, context.job.text());
    await (formerParts(context)?.addParts(parts) ??
      context.runParts(
        'all',
        parts.map((part, at) => ({ ...part, name: `part-${at}` })),
      ));
  },
  /** After a stored wait for parts, it waits for a signal if its payload is "wait", and otherwise fails before the upgrade. */
  'stored-wait': durable(async (context) => {
    const { job, step, waitFor } = context;
    const parts = ['a', 'b'].map((name) => ({ name, type: 'record', payload: `${job.taskId} part ${name}` }));
    const names: string[] = [];
    for await (const { name } of (await addAndWait(context, 'all', parts)).results()) names.push(name);
    if (job.text() === 'wait') await waitFor('release', ['go']);
    await step('close', () => {
      failBeforeUpgrade('no archive');
      record(`${job.taskId} close ${names.join('+')}`);
    });
  }),
};
