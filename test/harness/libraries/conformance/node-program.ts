// The test program of the Node.js library. The head of suite.ts specifies it.
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import { z } from 'zod';
import { JobClient, type NewJob } from '../../../../services/job-client/index.ts';
import {
  DoNotRetry,
  durable,
  Outcome,
  PartFailed,
  RetryLater,
  type Runner,
  type RunnerContext,
  TaskTracker,
} from '../../../../services/task-tracker/index.ts';
import { type Cancellation, type Failure, jobType } from '../../../../services/task-tracker/job-type.ts';
import type { LtsError } from '../../../../shared/errors/lts-error.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { cutText } from '../../../kit/real-names.ts';
import { textOf } from '../../read-feed.ts';
import { operate, operatedRunners } from './node-operations.ts';
import { ScriptRun } from './node-steps.ts';

type Options = {
  address: string;
  group: string;
  effects: string;
  slots: number;
  grace: number;
  access?: string;
  usesGateway?: boolean;
};
type Action = { do: string; text: string; count: number; parts: Record<string, object>; wait?: boolean };

const { address, group, effects, slots, grace, access, usesGateway } = JSON.parse(process.argv[3] ?? '') as Options;
const security = access ? { access } : {};
const clientOptions = {
  ...(usesGateway ? { gateway: address } : { trackers: [address] }),
  ...security,
  submitTimeout: 120_000,
};

const retried = jobType({
  type: 'retried',
  node_group: group,
  max_retry_times: 2,
  retry_policy: { delay: 1 },
  execution_timeout: '1h',
  max_lost: 5,
});
const once = jobType({ type: 'once', node_group: group, on_worker_loss: 'FAIL', limit_key: 'acme' });
const limited = jobType({ type: 'limited', node_group: group, limits: { max_running: 1, starts_per_second: 50 } });

function note(event: string, { job, attempt }: Pick<RunnerContext, 'job' | 'attempt'>): void {
  appendFileSync(effects, `${event} ${job.taskId} ${attempt}\n`);
}

async function hold(context: RunnerContext, signal?: AbortSignal, beforeTick?: () => Promise<void>): Promise<string> {
  while (!existsSync(`${effects}.${context.job.taskId}`)) {
    await beforeTick?.();
    note('tick', context);
    await systemClock.sleep(100, signal);
  }
  return 'released';
}

function returning(text: string): { type: string; payload: string } {
  return { type: 'obey', payload: JSON.stringify({ do: 'return', text }) };
}

async function submitNames(client: JobClient, names: string[]): Promise<void> {
  const report: string[] = [];
  const job = { node_group: group, ...returning('ok') };
  await client.submit({ ...job, task_id: 'cut', title: cutText, ext_params: { name: cutText } });
  await client.submit({ ...job, task_id: 'healthy' });
  for (const field of ['task_id', 'limit_key', 'request_id'])
    await client
      .submit({ ...job, task_id: 'refused', [field]: cutText })
      .catch(({ reason, message }: LtsError) => report.push(`refused ${reason}: ${message}`));
  const idle = `${group}-idle`;
  for (const task_id of names)
    for (const node_group of [group, idle]) await client.submit({ task_id, node_group, ...returning(task_id) });
  for (const [at, task_id] of names.entries()) {
    report.push(`found ${(await client.get({ task_id, node_group: idle })).job?.task_id}`);
    if (at % 2 === 0) await client.cancel({ task_id, node_group: idle });
  }
  writeFileSync(`${effects}.report`, report.join('\n'));
}

async function waitForMany(context: RunnerContext, count: number): Promise<string> {
  const client = new JobClient(clientOptions);
  const idle = { node_group: `${group}-idle` };
  const { taskId } = context.job;
  const jobs = Array.from({ length: count }, (_, at) => ({
    ...idle,
    task_id: `${taskId}-${at}`,
    ...returning(`${at}`),
  }));
  const runs = await client.submitMany(jobs);
  const waits = runs.map(({ instance_id }) => client.wait({ ...idle, instance_id }));
  await hold(context, context.signal, async () => {
    const start = performance.now();
    await client.submit({ ...idle, type: 'echo', task_id: `beside-${start}` });
    appendFileSync(`${effects}.submits`, `${Math.round((performance.now() - start) * 1_000)}\n`);
  });
  const ends = await Promise.all(waits);
  await client.close();
  return String(ends.filter(({ message }, at) => message === `${at}`).length);
}

async function skip(id: string): Promise<string> {
  const client = new JobClient(clientOptions);
  await client.cancel({ instance_id: id, skip_handlers: true }).finally(() => client.close());
  return 'skipped';
}

function vmRunners(): Record<string, Runner> {
  const vm = jobType<Action>({ type: 'vm', node_group: group });
  const cleanUp = ({ text }: Action, ended: Failure | Cancellation, context: RunnerContext): unknown => {
    const { create, attach = 'none' } = ended.steps as { create: bigint; attach?: string };
    appendFileSync(
      `${effects}.${ended.instance_id}`,
      `${ended.state} ${ended.task_id} ${text} ${create + 0n} ${attach}\n`,
    );
    return noted(() => hold(context, context.signal))(context);
  };
  return {
    ...vm.runner(
      durable(async (action: Action, context) => {
        await context.step('create', () => 9_007_199_254_740_993n);
        if (action.do === 'sleep') await context.sleep('trial', '1h');
        if (action.do === 'fail') throw new DoNotRetry(action.text);
        note('done', context);
        return action.text;
      }),
    ),
    ...vm.onCancel(cleanUp),
    ...vm.onFailure(cleanUp, { undoes: true }),
  };
}

async function follow(context: RunnerContext, { text: instance_id, count }: Action): Promise<string> {
  const client = new JobClient(clientOptions);
  note('tick', context);
  try {
    if (count === 2) return await client.cancel({ instance_id }).then(() => 'true');
    return count === 1 ? (await client.get({ instance_id })).instance_id : (await client.wait({ instance_id })).message;
  } catch (error) {
    return (error as LtsError).reason;
  } finally {
    await client.close();
  }
}

async function readFeed(context: RunnerContext, { text }: Action): Promise<string> {
  const [client, [instance_id = '', after]] = [new JobClient(clientOptions), text.split(' ')];
  note('tick', context);
  const items = await Array.fromAsync(client.followFeed({ instance_id }, { after })).finally(() => client.close());
  return items.map((item) => (item.kind === 'value' ? item.value : textOf(item))).join();
}

async function submitOverrides({ runParts }: RunnerContext): Promise<string> {
  const client = new JobClient(clientOptions);
  const throws = { do: 'throw', text: 'down', count: 1 };
  await client.submitMany([
    retried.job(throws, { task_id: 'own-zero', max_retry_times: 0, execution_timeout: 0 }),
    retried.job(throws, { task_id: 'own-once', on_worker_loss: 'FAIL' }),
    retried.job(throws, { task_id: 'own-both', on_worker_loss: 'FAIL', max_retry_times: 2 }),
    retried.job(throws, { task_id: 'own-none' }),
  ]);
  await client.close();
  const { failed } = await runParts('own', [retried.part('own-part', throws, { max_retry_times: 0 })]);
  return failed === 1 ? 'submitted' : 'the part has not failed';
}

async function callPart({ runPart, job }: RunnerContext, { text, count }: Action): Promise<string> {
  const numbered = jobType({ type: 'obey', node_group: group, result: z.number() });
  try {
    return String((await runPart(numbered.part(`${job.taskId}-part`, { do: text, text: '41' }))) + 1);
  } catch (error) {
    if (count === 1 && error instanceof PartFailed) return `caught ${error.part}`;
    throw error;
  }
}

async function editType({ text, count }: Action): Promise<string> {
  const client = new JobClient(clientOptions);
  await client.limits.setGroup({
    node_group: group,
    types: { [text]: { max_running: count || null, paused: count > 0 } },
  });
  await client.close();
  return 'edited';
}

const actions: Record<string, (context: RunnerContext, action: Action) => unknown> = {
  return: (_, { text }) => text,
  throw: (_, { text, count }) => Promise.reject(new Error(text.repeat(count))),
  crash: () => Promise.reject(Object.create(null) as Error),
  hold: (context) => hold(context, context.signal),
  block: (context) => hold(context),
  swallow: (context, { text }) =>
    hold(context, context.signal).catch(() => {
      if (text === 'done') context.markDone();
      return 'stopped';
    }),
  fail: (_, { text }) => Outcome.failed(text),
  later: ({ attempt }) => (attempt === 1 ? new RetryLater(1) : 'again'),
  save: ({ checkpoint, save }, { text }) => checkpoint ?? save(text).then(() => Outcome.sleep(1)),
  input: ({ inputs }, { text }) => inputs[text],
  period: ({ period }) => `${period?.from.getTime()} ${period?.until.getTime()} ${period?.date}`,
  cut: () => cutText,
  follow,
  emit: async (context, action) => {
    for (let number = 0; number < action.count; number++) await context.emit(`${number} ${action.text}`);
    const result = await actions['hold']?.(context, action);
    await context.emit('last');
    return result;
  },
  read: readFeed,
  skip: (_, { text }) => skip(text),
  call: callPart,
  overrides: submitOverrides,
  edit: (_, action) => editType(action),
  waits: (context, { count }) => waitForMany(context, count),
  signals: ({ signals }, { text }) =>
    text
      .split('\n')
      .map((name) => signals[name])
      .join(),
  batches: async ({ runParts }, { text }) => {
    const results: string[] = [];
    for (const [at, name] of text.split('\n').entries()) {
      const ended = await runParts(name, [{ name: `member-${at}`, ...returning(name) }]);
      for await (const { result } of ended.results()) results.push(result);
    }
    return results.join('\n');
  },
  keyed: async ({ runParts }, { text, count }) => {
    const held = { as_job: true, type: 'obey', payload: '{"do":"hold"}' } as const;
    const parts = text.split('\n').map((limit_key, at) => ({ name: `keyed-${at}`, limit_key, ...held }));
    await runParts('keyed', parts, count > 0 ? { max_parallel: count } : {});
    return 'ended';
  },
  parts: async ({ addParts, runParts }, { parts, wait }) => {
    const named = Object.entries(parts).map(([name, part]) => ({ name, type: 'obey', payload: JSON.stringify(part) }));
    if (!wait) return addParts(named).then(() => 'added');
    const results: string[] = [];
    for await (const { name, result } of (await runParts('parts', named)).results()) results.push(`${name}=${result}`);
    return results.toSorted().join();
  },
};

function noted(run: Runner): Runner {
  return async (context) => {
    note('start', context);
    const result = await run(context);
    if (!(result instanceof Outcome || result instanceof RetryLater)) note('done', context);
    return result;
  };
}

if (process.argv[2] !== 'work') {
  const client = new JobClient(clientOptions);
  const input = await json(process.stdin);
  if (process.argv[2] === 'names') await submitNames(client, input as string[]);
  else
    await client.submit(input as NewJob).catch(({ reason, message }: LtsError) => {
      process.stdout.write(`refused ${reason}: ${message}\n`);
      process.exitCode = 3;
    });
  await client.close();
} else {
  const count = jobType({ type: 'count', node_group: group, payload: z.object({ count: z.int() }) });
  const obey = noted((context) => {
    const action = context.job.json<Action>();
    return (actions[action.do] ?? (() => operate(clientOptions, context, action)))(context, action);
  });
  const runners = {
    ...retried.runner((_, context) => obey(context)),
    ...once.runner((_, context) => obey(context)),
    ...limited.runner((_, context) => obey(context)),
    ...vmRunners(),
    ...operatedRunners(group, effects, note),
    ...count.runner((_, context) => noted(() => 'counted')(context)),
    steps: durable(async (context) => {
      note('start', context);
      const result = await new ScriptRun(context, effects).run();
      note('done', context);
      return result;
    }),
    echo: noted(({ job }) => job.payload.toString('hex')),
    obey,
  };
  await new TaskTracker({
    trackers: [address],
    ...security,
    nodeGroup: group,
    runners,
    workThreads: slots,
    graceMs: grace,
    dataDir: false,
  }).run();
}
