import {
  type EndedParts,
  type NewPart,
  Outcome,
  type RunnerContext,
  type Runners,
  stream,
} from '../../../services/task-tracker/index.ts';
import type { Report } from './witness.ts';

/** Work goes on for this long after it was asked to stop, as code does that is slow to notice. */
const lingerMs = 300;

/** Does one unit of work: reports to the witness, and ends as that answers. */
async function work(context: RunnerContext, unit: string = context.job.taskId): Promise<string> {
  const { job, rootTaskId: task, scheduledTime, scheduled, inputs, signal } = context;
  signal.throwIfAborted();
  const stop = new AbortController();
  signal.addEventListener('abort', () => setTimeout(() => stop.abort(signal.reason), lingerMs), { once: true });
  const report: Report = {
    task,
    unit,
    time: scheduledTime.toISOString(),
    date: context.period?.date,
    scheduled,
    inputs,
    payload: job.text(),
  };
  const response = await fetch(job.extParams['witness'] ?? '', {
    method: 'POST',
    body: JSON.stringify(report),
    signal: stop.signal,
  });
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

async function openItems({ job, rootTaskId: task }: RunnerContext): Promise<string[]> {
  const response = await fetch(`${job.extParams['witness']}/done`, { method: 'POST', body: JSON.stringify({ task }) });
  const done = (await response.json()) as string[];
  return ['a', 'b'].filter((item) => !done.includes(item));
}

const partsOf = ({ job }: RunnerContext, names: readonly string[], type = 'work'): NewPart[] =>
  names.map((name) => ({ name, type, ext_params: { ...job.extParams } }));

/** The result of the last part. */
async function lastOf({ results }: EndedParts): Promise<string> {
  let last = '';
  for await (const { result } of results()) last = result;
  return last;
}

async function namesOf({ results }: EndedParts): Promise<string> {
  const names: string[] = [];
  for await (const { name } of results()) names.push(name);
  return names.join();
}

export const runners: Runners = {
  /** The unit has the name of its step, shard or part. */
  work: (context) => work(context),
  single: (context) => work(context, 'a'),
  thread: { run: (context) => work(context, 'a'), thread: true },
  stream: stream({ fetch: openItems, process: (item, context) => work(context, item), key: (item) => item }),
  map: (context) => context.addParts(partsOf(context, ['a', 'b'])),
  /** Does the unit b itself, after its part a. */
  'map-reduce': async (context) => {
    await context.runParts('units', partsOf(context, ['a']));
    return work(context, 'b');
  },
  'shard-reduce': { run: (context) => work(context), after: (_, shards) => lastOf(shards) },
  framed: {
    before: (context) => work(context, 'before'),
    run: (context) => work(context),
    after: (context) => work(context, 'after'),
  },
  /** Adds a second part after the end of the first, and returns without waiting for it. It accepts a failure of the first. */
  'map-twice': async (context) => {
    const { failed } = await context.runParts('first', partsOf(context, ['first']));
    if (failed > 0) context.log.info('the first part has failed');
    await context.addParts(partsOf(context, ['second']));
  },
  /** Finds nothing left to add in a later attempt. */
  'map-once': (context) => (context.attempt === 1 ? context.addParts(partsOf(context, ['a'])) : 'nothing is open'),
  /** Adds a part that adds the parts a and b. */
  'map-deep': (context) => context.addParts(partsOf(context, ['middle'], 'map')),
  /** Runs a part for each name in its payload. Returns the names of their results. */
  'map-names': async ({ job, runParts }) =>
    namesOf(
      await runParts(
        'names',
        job.json<string[]>().map((name) => ({ type: 'nothing', name })),
      ),
    ),
  /** Returns the names of the results of its shards. */
  'shard-names': { run: () => undefined, after: (_, shards) => namesOf(shards) },
  echo: ({ job }) => job.text(),
  /** Works in the attempt after its sleep, whose length is the payload. */
  sleeper: async (context) => {
    if (context.checkpoint === 'slept') return work(context, 'a');
    // The end of the attempt waits for the save.
    void context.save('slept');
    return Outcome.sleep(Number(context.job.text()));
  },
  /** Saves its count of units after each one, and when it is asked to stop. */
  counter: async (context) => {
    for (let unit = Number(context.checkpoint ?? 0); unit < 3; unit++)
      await work(context, String(unit)).catch(async (error: unknown) => {
        await context.save(unit);
        throw error;
      });
  },
  'await-paid': ({ signals }) => signals['paid'] ?? Outcome.sleep(),
  'save-payload': ({ job, save }) => save(job.text()),
  'save-in-thread': { run: ({ save }) => save(1), thread: true },
  'sleep-until': ({ job }) => Outcome.sleep(new Date(job.text())),
  'sleep-before': {
    before: ({ attempt }) => (attempt === 1 ? Outcome.sleep(0) : undefined),
    run: ({ attempt }) => attempt,
  },
  nothing: () => undefined,
};
