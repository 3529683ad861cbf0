/** Runners and steps that pay, for retries that must keep their work. */
import type { JobInput } from '../../../services/job-client/index.ts';
import { durable, type NamedPart } from '../../../services/task-tracker/index.ts';
import { Payouts, type RunnersOf, task } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';

export type Job = Partial<JobInput>;
type Step = NonNullable<NonNullable<Job['workflow']>['steps']>[number];

export const onlyFailed = { only_failed: true };
export const approval: Job = { wait: { approval: true } };
export const shards: Job = { type: 'shard', sharding: { parameters: ['a', 'z'] } };
export const flow = (...steps: Step[]): Job => ({ workflow: { steps } });

/** By default, a step pays to its name. */
export function step(name: string, after: string[] = [], job: Job = { type: 'pay', payload: name }): Step {
  return { name, after, job };
}

/** A workflow with one item for each of a, y and z. */
export const items = (job: Job = { type: 'pay' }): Job =>
  flow(step('list', [], { type: 'list' }), { ...step('each', ['list'], job), for_each: { step: 'list' } });

const partsFor = (names: string[], type = 'pay'): NamedPart[] => names.map((name) => ({ name, type, payload: name }));

/** The runners that add parts fail before that while `database` is broken. */
function runnersOf(bank: () => Payouts): RunnersOf {
  const query = (...names: string[]): string[] => {
    if (bank().broken.has('database')) throw new Error('the database is down');
    return names;
  };
  return (pay) => ({
    list: () => ['a', 'y', 'z'],
    total: () => pay('total').then(() => '100'),
    shard: ({ shard }) => pay(shard?.parameter ?? ''),
    hooked: { before: () => pay('a'), run: () => pay('z') },
    batch: ({ addParts }) => addParts(partsFor(query('a', 'z'))),
    named: async ({ runParts, save }) => {
      await save('begun');
      if ((await runParts('pay', partsFor(query('a', 'z')))).failed > 0) throw new Error('a part has failed');
    },
    saving: async ({ checkpoint, save }) => {
      if (!checkpoint) await pay('a').then(() => save('paid'));
      await pay('z');
    },
    savingBatch: async ({ checkpoint, save, addParts }) => {
      if (!checkpoint) await pay('a').then(() => save('paid'));
      await addParts(partsFor(['z']));
    },
    durable: durable(async (context) => {
      await context.step('a', () => pay('a'));
      await context.addParts(partsFor(['z']));
    }),
    dunning: durable(async (context) => {
      await context.step('z', () => pay('z'));
      await context.sleep('grace', '5h');
      await context.addParts(partsFor(['reminder']));
    }),
    customer: durable(async (context) => {
      for (const name of ['charge', 'book']) await context.step(name, () => pay(`${name} ${context.job.text()}`));
    }),
    uncharged: async ({ addParts }) => {
      const isOpen = (name: string): boolean => !bank().paid.includes(`charge ${name}`) && !bank().broken.has(name);
      const open = query('a', 'z').filter(isOpen);
      if (open.length > 0) await addParts(partsFor(open, 'customer'));
    },
  });
}

/** Runs a schedule once while some payments are broken, and repairs them. Returns the id of the run. */
export async function failedRun(
  job: Job,
  broken = ['z'],
  more: ReturnType<RunnersOf> = {},
): Promise<[Payouts, string]> {
  const bank: Payouts = await Payouts.start((pay) => ({ ...runnersOf(() => bank)(pay), ...more }));
  await bank.startWorker();
  await bank.startWorker([], 'far');
  for (const name of broken) bank.broken.add(name);
  const id = await bank.run({ cron_expression: '@never', ...job });
  if (job.workflow?.steps?.some(({ name }) => name === 'ok'))
    await decide(bank, broken.includes('ok') ? 'reject' : 'approve');
  bank.repair();
  return [bank, id];
}

/** Decides the step `ok` of the live run. */
export async function decide({ stage }: Payouts, how: 'approve' | 'reject' = 'approve'): Promise<void> {
  await stage.during(stage.client.workflows[how](task, { step: 'ok' }));
  await stage.advance(minuteMs);
}

export async function edit({ stage }: Payouts, job: Job): Promise<void> {
  await stage.during(stage.client.submit({ ...task, cron_expression: '@never', replace_on_exist: true, ...job }));
}

/** Retries a run, by force if the only reason against that is a runner that has completed without a half-done part. */
export function retryEvenIfCompleted(bank: Payouts, id: string): ReturnType<Payouts['retry']> {
  return bank.retry(id, onlyFailed).catch((error: Error) => {
    if (!error.message.startsWith(`REPEATS: the runner of run ${id} has completed`)) throw error;
    return bank.retry(id, { ...onlyFailed, force: true });
  });
}
