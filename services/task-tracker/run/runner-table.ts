import { LtsError } from '../../../shared/errors/lts-error.ts';
import { builtInTypes } from '../../../shared/job/built-in-jobs.ts';
import { runWorkflow } from '../workflow/run-workflow.ts';
import { endWait } from './end-wait.ts';
import type { JobContext } from './job-context.ts';
import type { Run } from './run.ts';
import type { Runner, RunnerContext, Runners, RunnerWithOptions, ShardSteps } from './runner.ts';

/** Function that runs a task: the user's code, or a wrapper that hands it to a thread. */
export type Perform = (context: RunnerContext, run: Run) => unknown;

/** The runners of this worker, checked, by job type. */
export interface RunnerTable {
  /** Supported job types. Empty means any. */
  readonly types: readonly string[];
  /** Returns the runner of a type, or undefined if there is none. The empty type is "default". */
  find(type: string): Perform | undefined;
  /** Returns the hooks that a type's runner has before and after the shards of a job. */
  steps(type: string): ShardSteps;
}

/** The runners that every worker has, by type. */
export const ownRunners: Readonly<Record<string, Perform>> = {
  [builtInTypes.workflow]: (context, { job }) => runWorkflow(context as JobContext, job.fields),
  [builtInTypes.wait]: (context, { job }) => endWait(job.fields, context.signals),
};

/** Empty runners of an agent, the only worker that may have none. */
export const onlyWorkflows: Runners = Object.freeze({});

/** Maximum number of job types that trackers accept. */
const maxTypes = 1_000;

/** Makes the perform function of a runner with a thread of its own. */
export type ThreadPerform = (type: string, run: Runner) => Perform;

/** Runs a runner that asks for a thread of its own on this one, for tests. */
export const onThisThread: ThreadPerform = (_type, run) => (context) => run((context as JobContext).asInThread());

const reservedTypes: ReadonlySet<string> = new Set(Object.values(builtInTypes));

/**
 * Checks the runners. Errors: CONFIG_INVALID, with every problem at once.
 *
 * @param builtIn runners for jobs that need no code of the user, as far as this worker allows them
 */
export function makeRunnerTable(
  runners: Runners,
  inThread: ThreadPerform | undefined,
  builtIn: Readonly<Record<string, Runner>> = {},
): RunnerTable {
  if (typeof runners === 'function')
    return {
      types: [],
      find: (type) => (reservedTypes.has(type) ? (ownRunners[type] ?? builtIn[type]) : runners),
      steps: () => ({}),
    };
  const problems: string[] = [];
  const table = new Map<string, Perform>();
  for (const [type, entry] of Object.entries<unknown>(runners ?? {})) {
    const found = readEntry(type, entry, inThread, problems);
    if (found !== undefined) table.set(type, found);
  }
  for (const [type, run] of Object.entries(builtIn)) table.set(type, run);
  if (table.size === 0 && problems.length === 0 && runners !== onlyWorkflows)
    problems.push('there is no runner; give functions by job type, such as { default: async ({ job }) => {} }');
  if (table.size > maxTypes)
    problems.push(`there are ${table.size} types, at most ${maxTypes} are allowed; use one function for all types`);
  if (problems.length > 0) throw new LtsError('CONFIG_INVALID', `runners: ${problems.join('; ')}`);
  for (const [type, run] of Object.entries(ownRunners)) table.set(type, run);
  const nameOf = (type: string): string => (type === '' ? 'default' : type);
  return {
    types: [...table.keys()],
    find: (type) => table.get(nameOf(type)),
    steps: (type) => {
      const runner = runners[nameOf(type)];
      return runner === undefined || typeof runner === 'function' ? {} : runner;
    },
  };
}

/** Lets a table accept the jobs of types that the worker only cuts. A job with shards never calls its runner. */
export function withCuts(table: RunnerTable, cutTypes: readonly string[] | 'any'): RunnerTable {
  const onlyCuts: Perform = (_context, { job }) => {
    throw new Error(`no runner for type ${job.type}; this worker only cuts its jobs into shards`);
  };
  return {
    ...table,
    find: (type) =>
      table.find(type) ?? (cutTypes === 'any' || cutTypes.includes(type || 'default') ? onlyCuts : undefined),
  };
}

function readEntry(
  type: string,
  entry: unknown,
  inThread: ThreadPerform | undefined,
  problems: string[],
): Perform | undefined {
  if (type.length < 1 || type.length > 128) problems.push(`the type ${JSON.stringify(type)} needs 1 to 128 characters`);
  if (typeof entry === 'function') return entry as Runner;
  const { run, thread, before, after, allocate } = (entry ?? {}) as Partial<Record<keyof RunnerWithOptions, unknown>>;
  if (typeof run !== 'function') {
    problems.push(`${type} is neither a function nor { run, thread }`);
    return undefined;
  }
  for (const [name, step] of Object.entries({ before, after, allocate }))
    if (step !== undefined && typeof step !== 'function') problems.push(`${type}.${name} is not a function`);
  if (thread !== true) return run as Runner;
  if (inThread !== undefined) return inThread(type, run as Runner);
  problems.push(`${type} asks for a thread of its own, which needs the runners as a module: give its path`);
  return undefined;
}
