import { createHash } from 'node:crypto';
import { appendFileSync, existsSync } from 'node:fs';
import type * as Library from '../../services/task-tracker/index.ts';
import { addAndWait } from './former-parts.ts';

// Runners of scenario-batches.ts. They use the library of the release whose worker loads them.
const { DoNotRetry, durable } = (await import(process.env['UPGRADE_LIBRARY'] ?? '')) as typeof Library;
const effectsFile = process.env['UPGRADE_EFFECTS'] ?? '';
const isUpgraded = existsSync(effectsFile);

const record = (effect: string): void => appendFileSync(effectsFile, `${effect}\n`);

/** Fails for good, without a stack trace, which would store the path of this file. */
function fail(message: string): never {
  throw Object.assign(new DoNotRetry(message), { stack: `DoNotRetry: ${message}` });
}

/** Returns the parts of a run. Its payload lists the names of those that do not succeed before the upgrade. */
function partsOf(job: Library.RunnerJob): Library.NamedPart[] {
  const unfinished = job.json<string[]>();
  const type = job.taskId.startsWith('failed') ? 'failing-part' : 'hanging-part';
  return ['0012', '007', '13'].map((name) => ({ name, type: unfinished.includes(name) ? type : 'part' }));
}

function part({ rootTaskId, job }: Library.RunnerContext): string {
  record(`${rootTaskId} part ${job.taskId}`);
  return `invoice-${job.taskId}`;
}

/** Records the results of all parts, or fails if a part has. */
async function close(job: Library.RunnerJob, ended: Library.EndedParts): Promise<void> {
  if (ended.failed > 0) fail(`${ended.failed} parts have failed`);
  const results: string[] = [];
  for await (const { name, result } of ended.results()) results.push(`${name}=${result}`);
  record(`${job.taskId} close ${results.toSorted().join(' ')}`);
}

const hashOf = (results: readonly string[]): string => createHash('sha256').update(results.join()).digest('hex');

const recordPayload: Library.Runner = ({ job }) => record(`${job.type} ${job.text()}`);

export const runners: Library.Runners = {
  mail: recordPayload,
  invoice: recordPayload,
  report: recordPayload,
  part,
  'failing-part': (context) => {
    const result = part(context);
    return isUpgraded ? result : fail('the printer is down');
  },
  'hanging-part': (context) => {
    const result = part(context);
    return isUpgraded ? result : new Promise(() => {});
  },
  batch: async ({ job, runParts }) => close(job, await runParts('invoices', partsOf(job))),
  'durable-batch': durable(async ({ job, step, runParts }) => {
    await step('open', () => record(`${job.taskId} open`));
    await close(job, await runParts('invoices', partsOf(job)));
  }),
  'added-parts': async (context) => close(context.job, await addAndWait(context, 'invoices', partsOf(context.job))),
  /**
   * Fills several chunks, with one result that is larger than a checkpoint. It then waits for a signal if its payload is
   * "wait", and otherwise fails before the upgrade. The hash shows whether the results are read as they were stored.
   */
  journal: durable(async ({ job, step, waitFor }) => {
    const results: string[] = [];
    for (let page = 0; page < 40; page++)
      results.push(
        await step(`page ${page}`, ({ key }) => {
          record(`${job.taskId} page ${page}`);
          return `Zürich ${key} `.repeat(page === 3 ? 2_000 : 1);
        }),
      );
    await step('check', () => record(`${job.taskId} hash ${hashOf(results)}`));
    if (job.text() === 'wait') await waitFor('release', ['go']);
    await step('close', () => (isUpgraded ? record(`${job.taskId} close ${hashOf(results)}`) : fail('no archive')));
  }),
  /** Receives two messages, waits for a signal, and then receives the others. */
  cart: durable(async ({ receive, step, waitFor }) => {
    const items: string[] = [];
    for (let n = 0; ; n++) {
      if (n === 2) await waitFor('pause', ['go']);
      const { name, value, id } = await receive(`message ${n}`, ['item', 'checkout']);
      if (name === 'checkout') return record(`cart close ${items.join(' ')}`);
      await step(`reserve ${n}`, () => record(`cart reserve ${id} ${value}`));
      items.push(value);
    }
  }),
};
