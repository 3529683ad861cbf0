/** The jobs of an application, and the runners that play their lines. */
import type { JobInput } from '../../services/job-client/index.ts';
import {
  type Allocate,
  type AroundHook,
  DoNotRetry,
  durable,
  type DurableContext,
  type JobPart,
  Outcome,
  Postpone,
  type NamedPart,
  type Runner,
  type RunnerContext,
  type Runners,
  withHooks,
} from '../../services/task-tracker/index.ts';
import { jobType } from '../../services/task-tracker/job-type.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import type { Step } from '../../shared/grpc/generated/lts/v1/Step.ts';
import { addsParts, groupOfKeyedParts, keyOf, type Line, partKeyOf, type RootJob, type Work } from './application.ts';
import type { Ledger } from './ledger.ts';
import { type CountedBy, typeLimits } from './type-limits.ts';
import { type Host, minuteMs } from '../harness/played/stage.ts';

/** Indexes of the shards, items and parts of a work. */
export const indexes: readonly number[] = [0, 1];

/** The allocation follows from another choice of a work, so that each seed keeps its application. */
const allocations: Record<NonNullable<Work['onAbort']>, Job['sharding']> = {
  return: {},
  throw: { allocation: 'SHARD_ALLOCATION_BALANCED', loads: [3, 1] },
  ignore: { allocation: 'SHARD_ALLOCATION_CUSTOM' },
};
const allocate: Allocate = (shards, workers) => ({ [workers.at(-1)?.nodeId ?? '']: shards.map(({ index }) => index) });

export function rootJobOf(root: RootJob): JobInput {
  return {
    ...jobOf(root),
    ...{ task_id: root.name, node_group: 'a', need_feedback: true, submit_node_group: 'app' },
    ...(root.scheduled && { cron_expression: root.limited ? '@yearly; 0 0 1 1,7 *' : '@yearly' }),
    ...(root.urgent && { priority: 1 }),
  } as JobInput;
}

function jobOf(work: Work): Job {
  const key = keyOf(work);
  return { ...keylessJobOf(work), ...(key && { limit_key: key }) };
}

function keylessJobOf(work: Work): Job {
  const { kind, name, steps = [] } = work;
  if (kind === 'pause') return { wait: { timeout: 2 * minuteMs } };
  if (kind === 'signal') return { wait: { signal: name } };
  if (kind === 'approved' || kind === 'rejected') return { wait: { approval: true } };
  if (kind === 'workflow') {
    const undo: Step = {
      name: 'undo',
      on_any_failure: true,
      undoes: true,
      job: { type: 'undo', payload: Buffer.from(name) },
    };
    const all = steps.flatMap((step) => stepsOf(step, work));
    return all.length === 0 ? { type: 'list' } : { workflow: { steps: work.undoes ? [...all, undo] : all } };
  }
  return {
    type: work.progress === 'steps' ? 'steps' : 'lines',
    ext_params: { work: JSON.stringify(work) },
    // All other rules come from the type.
    ...(!work.lines?.includes('flaky') && { max_retry_times: 0 }),
    ...(kind === 'shards' && { sharding: { count: indexes.length, ...allocations[work.onAbort ?? 'return'] } }),
  };
}

/** Returns the steps that a step follows. */
export function dependenciesOf(step: Work, workflow: Work): Work[] {
  return (workflow.steps ?? []).filter(({ name }) => step.after?.includes(name));
}

function stepsOf(step: Work, workflow: Work): Step[] {
  const when = step.handles ? 'EDGE_WHEN_FAILURE' : 'EDGE_WHEN_UNSPECIFIED';
  const after = dependenciesOf(step, workflow).map(({ name }) => ({ step: name, when }) as const);
  const edges = { after, any: step.any === true && after.length > 1 };
  const own = {
    name: step.name,
    optional: step.optional === true,
    job: { ...jobOf(step), ...(step.elsewhere && { node_group: 'b' }) },
  };
  if (step.kind !== 'items') return [{ ...own, ...edges }];
  const list = `${step.name}-list`;
  return [
    { name: list, job: { type: 'list' }, ...edges },
    { ...own, after: [{ step: list }], for_each: { step: list } },
  ];
}

/** The process in which runners work. */
export interface Site extends Host {
  hasTypeLimits: boolean;
  now: () => number;
}

export function runnersOf(ledger: Ledger, site: Site, digest: Runner): Runners {
  const noteSignal: AroundHook = ({ signals, rootTaskId }, next) => {
    if (signals['note'] !== undefined) ledger.write('seen', rootTaskId);
    return next();
  };
  // The payloads are plain texts, so only the declaration of the typed runner is used.
  const declared = (type: string, run: Runner, rules = {}): Runner => {
    const limits = site.hasTypeLimits ? typeLimits[type] : undefined;
    return Object.assign(
      run,
      jobType({ type, node_group: 'a', max_lost: 100, limits, ...rules }).runner(run as never)[type],
    );
  };
  const retried = { max_retry_times: 4, retry_policy: { delay: minuteMs } };
  const runners: Runners = {
    lines: { run: declared('lines', (context) => runLines(context, ledger, site), retried), allocate },
    steps: {
      run: declared(
        'steps',
        durable((context) => runSteps(context, ledger, site)),
        retried,
      ),
      allocate,
    },
    digest,
    list: () => indexes,
    undo: declared('undo', ({ job }) => ledger.write('undone', job.text())),
    alarm: ({ job }) => ledger.write('alarm', job.taskId.replace('failure:', '')),
    part: declared('part', (context) => {
      const { job } = context;
      if (job.extParams['line'] === 'brokenParts' && job.text().endsWith('1') && !ledger.isRepaired)
        throw new DoNotRetry('broken');
      return ledger.perform(job.text(), site, { ...countedByType(context, site), batch: job.extParams['batch'] });
    }),
  };
  return withHooks(runners, { around: [noteSignal] });
}

/** @param before the earlier lines of the runner. One that has waited for parts no longer counts. */
function countedByType({ job }: Pick<RunnerContext, 'job'>, site: Site, before: readonly Line[] = []): CountedBy {
  const counts = site.hasTypeLimits && !before.some(addsParts);
  return counts ? { type: { group: job.nodeGroup, name: job.type, at: site.now() } } : {};
}

/** The lines that are done. */
type Progress = Record<number, true>;

async function runLines(context: RunnerContext, ledger: Ledger, site: Site): Promise<unknown> {
  const { job, signals, instanceId } = context;
  const { name, kind, lines = [], progress, onAbort } = JSON.parse(job.extParams['work'] ?? '') as Work;
  const place = `${name}/${kind === 'items' ? job.text() : (context.shard?.index ?? 0)}`;
  const done: Progress = {
    ...((progress === 'database' ? ledger.database.get(instanceId) : context.checkpoint) as Progress),
  };
  for (const [i, line] of lines.entries()) {
    if (done[i]) continue;
    if (onAbort === 'return' && context.signal.aborted) return undefined;
    if (onAbort === 'throw') context.signal.throwIfAborted();
    if (line === 'signal' && signals[name] === undefined) return Outcome.sleep();
    if (line === 'broken' && !ledger.isRepaired) throw new DoNotRetry('broken');
    if (line === 'effect') await ledger.perform(`${place}/${i}`, site, countedByType(context, site, lines.slice(0, i)));
    if (addsParts(line)) await giveParts(context, i, partsOf(place, i, line));
    done[i] = true;
    if (progress === 'database') ledger.database.set(instanceId, done);
    else await context.save(progress === 'copy' ? done : { ...(context.checkpoint as Progress), [i]: true });
    if (line === 'sleep') return Outcome.sleep(2 * minuteMs);
    if (line === 'postpone') throw new Postpone(minuteMs);
    if (line === 'flaky') throw new Error('flaky');
  }
  if (onAbort !== 'ignore') context.markDone();
  return undefined;
}

/** Plays each line as a durable step. */
async function runSteps(context: DurableContext, ledger: Ledger, site: Site): Promise<void> {
  const { job, step, sleep, waitFor, instanceId } = context;
  const { name, kind, lines = [] } = JSON.parse(job.extParams['work'] ?? '') as Work;
  const place = `${name}/${kind === 'items' ? job.text() : context.shard.index}`;
  for (const [i, line] of lines.entries())
    if (line === 'sleep') await sleep(`${i}`, 2 * minuteMs);
    else if (i === lines.indexOf('signal')) await waitFor(`${i}`, [name]);
    else
      await step(
        `${i}`,
        async () => {
          const isFirst = !ledger.database.has(`${instanceId}/${i}`);
          ledger.database.set(`${instanceId}/${i}`, true);
          if (line === 'broken' && !ledger.isRepaired) throw new DoNotRetry('broken');
          if (isFirst && line === 'flaky') throw new Error('flaky');
          if (isFirst && line === 'postpone') throw new Postpone(minuteMs);
          if (line === 'effect')
            await ledger.perform(`${place}/${i}`, site, countedByType(context, site, lines.slice(0, i)));
          if (addsParts(line)) await giveParts(context, i, partsOf(place, i, line));
        },
        { delay: minuteMs },
      );
}

/**
 * A third of the works use `addParts`, and a third parts that are jobs, one at a time and in both groups. That follows from
 * another choice, so that each seed keeps its application. Parts with a key are jobs of one group, which only the key limits.
 */
async function giveParts(context: DurableContext | RunnerContext, i: number, parts: NamedPart[]): Promise<void> {
  const work = JSON.parse(context.job.extParams['work'] ?? '') as Work;
  const [key, { onAbort }] = [partKeyOf(work), work];
  if (!key && onAbort === 'ignore') {
    await context.addParts(parts);
    return;
  }
  const jobs = parts.map((part, n): JobPart => ({
    ...part,
    as_job: true,
    ...(onAbort === 'throw' && { ext_params: { ...part.ext_params, batch: String(part.payload).slice(0, -2) } }),
    ...(key ? { limit_key: key, node_group: groupOfKeyedParts(i) } : { node_group: n === 0 ? 'a' : 'b' }),
  }));
  const { failed } = await (onAbort === 'throw'
    ? context.runParts(`line ${i}`, jobs, { max_parallel: 1 })
    : context.runParts(`line ${i}`, key ? jobs : parts));
  if (failed > 0) throw new DoNotRetry('broken parts');
}

function partsOf(place: string, i: number, line: Line): NamedPart[] {
  return indexes.map((n) => ({
    name: `${i}-${n}`,
    type: 'part',
    payload: `${place}/${i}/${n}`,
    ext_params: { line },
  }));
}

/** Lists the effects of the lines of a work. */
export function effectsOf({ name, kind, lines = [] }: Work): string[] {
  const own = lines.flatMap((line, i) =>
    addsParts(line) ? indexes.map((n) => `${i}/${n}`) : line === 'effect' ? `${i}` : [],
  );
  return (kind === 'runner' ? [0] : indexes).flatMap((n) => own.map((effect) => `${name}/${n}/${effect}`));
}
