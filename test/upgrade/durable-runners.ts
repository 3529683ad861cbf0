import { appendFileSync, existsSync } from 'node:fs';
import type * as Library from '../../services/task-tracker/index.ts';
import { addAndWait } from './former-parts.ts';

// Runners of scenario-durable.ts. They use the library of the release whose worker loads them.
const { DoNotRetry, durable } = (await import(process.env['UPGRADE_LIBRARY'] ?? '')) as typeof Library;
const effectsFile = process.env['UPGRADE_EFFECTS'] ?? '';
const isUpgraded = existsSync(effectsFile);

const record = (effect: string): void => appendFileSync(effectsFile, `${effect}\n`);
const untilKilled = (): Promise<void> => (isUpgraded ? Promise.resolve() : new Promise(() => {}));
/** Makes an error without a stack trace, which would store the path of this file. */
const fault = (message: string): Error => Object.assign(new DoNotRetry(message), { stack: `DoNotRetry: ${message}` });

type PartsContext = Pick<Library.RunnerContext, 'job' | 'addParts' | 'runParts'>;

/** Adds one part, and returns the names of all that the wait reports. */
async function phase(context: PartsContext, name: string): Promise<string> {
  const ended = await addAndWait(context, name, [{ name, type: name, payload: `${context.job.taskId} ${name}` }]);
  const names = [];
  for await (const part of ended.results()) names.push(part.name);
  return names.join('+');
}

export const runners: Library.Runners = {
  meter: ({ job }) => record(job.text()),
  charge: ({ job }) => record(job.text()),
  /** Waits for a signal after a result, a caught error, a sleep and another signal. */
  saga: durable(async ({ step, sleep, waitFor }) => {
    const receipt = await step('charge', () => {
      record('saga charge');
      return { city: 'Zürich', at: new Date(0) };
    });
    const code = await step('coupon', () => {
      record('saga coupon');
      throw Object.assign(fault('expired'), { code: 'EXPIRED' });
    }).catch((error: { code: string }) => error.code);
    await sleep('pause', 1);
    const paid = await waitFor('payment', ['paid']);
    await step('pack', () => record('saga pack'));
    const sent = await waitFor('shipping', ['go']);
    await step('close', () => record(`saga close ${JSON.stringify(receipt)} ${code} ${paid?.value} ${sent?.value}`));
  }),
  /** Its second step fails or is cut off before the upgrade. */
  ship: durable(async ({ job, step }) => {
    await step('charge', () => record(`${job.taskId} charge`));
    await step('ship', async ({ key }) => {
      record(`${job.taskId} ship ${key}`);
      if (job.taskId === 'failed' && !isUpgraded) throw fault('no carrier');
      await untilKilled();
    });
  }),
  /** Has a stored wait for parts, and is cut off in a step with another. */
  phases: durable(async (context) => {
    const metered = await phase(context, 'meter');
    await context.step('bill', async () => {
      await phase(context, 'charge');
      record(`phases bill ${metered}`);
      await untilKilled();
    });
  }),
  /** Its second attempt is cut off after a replayed wait, which leaves the replay mark. */
  marked: async (context) => {
    const { job, attempt } = context;
    if (isUpgraded && job.taskId === 'skips') return;
    record(`${job.taskId} read ${await phase(context, 'meter')}`);
    if (attempt > 1) await untilKilled();
    await phase(context, 'charge');
    if (attempt === 1) throw Object.assign(new Error('the database is down'), { stack: 'Error: the database is down' });
    record(`${job.taskId} close`);
  },
};
