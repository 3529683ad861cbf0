// The test program of the Node.js library. The head of suite.ts specifies it.
import { appendFileSync, existsSync } from 'node:fs';
import { json } from 'node:stream/consumers';
import { JobClient, type NewJob } from '../../../services/job-client/index.js';
import { Outcome, type Runner, type RunnerContext, TaskTracker } from '../../../services/task-tracker/index.js';
import { systemClock } from '../../../shared/time/clock.js';

type Options = { address: string; group: string; effects: string; slots: number; grace: number; access?: string };
type Action = { do: string; text: string; count: number; parts: Record<string, object>; wait?: boolean };

const { address, group, effects, slots, grace, access } = JSON.parse(process.argv[3] ?? '') as Options;

function note(event: string, { job, attempt }: RunnerContext): void {
  appendFileSync(effects, `${event} ${job.taskId} ${attempt}\n`);
}

async function hold(context: RunnerContext, signal?: AbortSignal): Promise<string> {
  while (!existsSync(`${effects}.${context.job.taskId}`)) {
    note('tick', context);
    await systemClock.sleep(100, signal);
  }
  return 'released';
}

const actions: Record<string, (context: RunnerContext, action: Action) => unknown> = {
  return: (_, { text }) => text,
  throw: (_, { text, count }) => Promise.reject(new Error(text.repeat(count))),
  crash: () => Promise.reject(Object.create(null) as Error),
  hold: (context) => hold(context, context.signal),
  block: (context) => hold(context),
  fail: (_, { text }) => Outcome.failed(text),
  later: ({ attempt }) => (attempt === 1 ? Outcome.later(1) : 'again'),
  save: ({ checkpoint, save }, { text }) => checkpoint ?? save(text).then(() => Outcome.sleep(1)),
  input: ({ inputs }, { text }) => inputs[text],
  period: ({ period }) => `${period?.from.getTime()} ${period?.until.getTime()} ${period?.date}`,
  parts: async ({ addParts, waitForParts }, { parts, wait }) => {
    await addParts(
      Object.entries(parts).map(([name, part]) => ({ name, type: 'obey', payload: JSON.stringify(part) })),
    );
    if (!wait) return 'added';
    const results: string[] = [];
    for await (const { name, result } of (await waitForParts()).results()) results.push(`${name}=${result}`);
    return results.toSorted().join();
  },
};

function noted(run: Runner): Runner {
  return async (context) => {
    note('start', context);
    const result = await run(context);
    if (!(result instanceof Outcome)) note('done', context);
    return result;
  };
}

const connection = { trackers: [address], ...(access && { access }) };
if (process.argv[2] === 'submit') {
  const client = new JobClient({ ...connection, submitTimeout: 120_000 });
  await client.submit((await json(process.stdin)) as NewJob);
  await client.close();
} else {
  const runners = {
    echo: noted(({ job }) => job.payload.toString('hex')),
    obey: noted((context) => actions[context.job.json<Action>().do]?.(context, context.job.json())),
  };
  await new TaskTracker({
    ...connection,
    nodeGroup: group,
    runners,
    workThreads: slots,
    graceMs: grace,
    dataDir: false,
  }).run();
}
