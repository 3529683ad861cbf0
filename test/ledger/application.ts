/** A random application with its events, as plain data. It stays valid without any item of a list, and without any flag. */
import { Random } from '../chaos/random.ts';
import { messagesOf, type PlannedMessage } from './digests.ts';

/** One line of a runner. `flaky` throws once, and `broken` fails until an operator retries. */
export type Line = 'effect' | 'sleep' | 'postpone' | 'signal' | 'flaky' | 'broken' | 'parts' | 'brokenParts';

export interface Work {
  /** Unique in the application. */
  name: string;
  kind: 'runner' | 'shards' | 'items' | 'workflow' | 'pause' | 'signal' | 'approved' | 'rejected';
  lines?: Line[];
  /** Storage of the runner's progress: a copy of its checkpoint, the context's, its own database, or durable steps. */
  progress?: 'copy' | 'context' | 'database' | 'steps';
  onAbort?: 'return' | 'throw' | 'ignore';
  steps?: Work[];
  /** Whether a step undoes all effects if the workflow fails. */
  undoes?: boolean;
  after?: string[];
  /** Whether it follows the failure of those steps. */
  handles?: boolean;
  any?: boolean;
  optional?: boolean;
  elsewhere?: boolean;
  /** Its key. Both allow one run at a time, at each depth and in each group. */
  ordered?: boolean;
  limited?: boolean;
  /** The key of its parts. */
  orderedParts?: boolean;
  limitedParts?: boolean;
}

export interface RootJob extends Work {
  /** Minute of the submit. */
  at: number;
  scheduled?: boolean;
  urgent?: boolean;
}

const invisible = ['stop', 'gap', 'abort', 'kill', 'restart', 'resend', 'apply', 'pause', 'retention'] as const;
const actions = ['retry', 'retryFailed', 'retryFilter', 'cancel', 'replace', 'duplicate', 'suspend', 'note'] as const;

export type Disturbance = (typeof invisible)[number];
export type Action = (typeof actions)[number];

export interface Planned<Kind> {
  at: number;
  kind: Kind;
  /** Name of a job. */
  job: string;
  /** Index of the set of workers that an event meets. */
  worker: number;
}

export interface Application {
  jobs: RootJob[];
  /** Events that must change nothing. */
  events: Planned<Disturbance>[];
  /** Actions of operators, in both runs. */
  actions: Planned<Action>[];
  messages?: PlannedMessage[];
  /** Whether its workers declare the limits of `type-limits.ts`. */
  hasTypeLimits?: boolean;
  /** Whether each event meets a worker that holds tasks ahead: see `short-jobs.ts`. */
  hasShortJobs?: boolean;
}

/** Makes the application of a seed. Even seeds have operators. */
export function applicationOf(seed: number): Application {
  const random = new Random(seed);
  const hasOperators = seed % 2 === 0;
  const jobs = some(random, 2, 4, (i): RootJob => {
    const key = random.pick([{}, { ordered: true }, { ordered: true }, { limited: true }]);
    const start = random.next() < 0.25 ? { at: 0, scheduled: true } : { at: random.whole(0, 3) };
    return { ...workOf(random, `j${i}`, 0), ...key, ...start, ...flag(random, 'urgent', hasOperators ? 0.3 : 0) };
  });
  // A failure cancels the parts that have not begun yet, which depends on the timing unless a retry follows.
  for (const work of hasOperators ? [] : jobs.flatMap(treeOf))
    work.lines &&= work.lines.filter((line, i, lines) => line !== 'broken' || !lines.slice(0, i).some(addsParts));
  addInnerKeys(new Random(~seed), jobs, hasOperators);
  const plan = <Kind extends string>(kind: Kind): Planned<Kind> => ({
    kind,
    at: kind.startsWith('retry') ? random.whole(6, 16) : random.whole(1, 6),
    job: random.pick(jobs).name,
    worker: random.whole(0, 3),
  });
  // Actions and priorities depend on timing, so only events that delay nothing go with them.
  const kinds: readonly Disturbance[] = hasOperators ? ['stop', 'restart', 'resend', 'apply'] : invisible;
  const events = some(random, 3, 7, () => plan(random.pick(kinds)));
  return {
    jobs,
    events,
    // Limits change the timing, on which the actions of operators depend.
    hasTypeLimits: seed % 4 === 3,
    hasShortJobs: seed % 4 === 1,
    messages: messagesOf(
      seed,
      events.some(({ kind }) => kind === 'retention'),
    ),
    actions: hasOperators ? [...some(random, 1, 4, () => random.pick(actions)), 'retryFilter' as const].map(plan) : [],
  };
}

/**
 * Gives keys to steps and parts. Which of two parallel runs gets a key first depends on the timing, and so would the effects
 * of an operator's action. With operators, only the parts of a job get a key: that of their job, which runs alone in it.
 */
function addInnerKeys(random: Random, jobs: RootJob[], hasOperators: boolean): void {
  for (const root of jobs)
    for (const work of hasOperators ? [root] : treeOf(root)) {
      if (work !== root && !isWait(work)) Object.assign(work, random.pick([{}, { ordered: true }, { limited: true }]));
      const key = hasOperators ? keyOf(root) : random.pick(['', 'ordered', 'limited'] as const);
      if (key && work.lines?.some(addsParts)) work[`${key}Parts`] = true;
    }
}

type Key = 'ordered' | 'limited' | undefined;

export const keyOf = ({ ordered, limited }: Work): Key => (ordered ? 'ordered' : limited ? 'limited' : undefined);

export const partKeyOf = ({ orderedParts, limitedParts }: Work): Key =>
  orderedParts ? 'ordered' : limitedParts ? 'limited' : undefined;

/** Returns the group of the parts with a key that a line adds. */
export const groupOfKeyedParts = (line: number): string => (line % 2 === 0 ? 'a' : 'b');

const some = <T>(random: Random, least: number, max: number, make: (index: number) => T): T[] =>
  Array.from({ length: random.whole(least, max) }, (_, i) => make(i));

const flag = (random: Random, name: keyof RootJob, chance: number): Partial<RootJob> =>
  random.next() < chance ? { [name]: true } : {};

export const addsParts = (line: Line): boolean => line === 'parts' || line === 'brokenParts';

export const isWait = ({ lines, steps }: Work): boolean => lines === undefined && steps === undefined;

const kindsByDepth: readonly (readonly Work['kind'][])[] = [
  ['runner', 'runner', 'shards', 'workflow', 'workflow', 'workflow'],
  [
    'runner',
    'runner',
    'runner',
    'runner',
    'runner',
    'shards',
    'items',
    'workflow',
    'pause',
    'signal',
    'approved',
    'rejected',
  ],
  ['runner', 'runner', 'pause', 'signal'],
];

function workOf(random: Random, name: string, depth: number): Work {
  const kind = random.pick(kindsByDepth[depth] ?? []);
  if (kind === 'workflow')
    return { name, kind, steps: stepsOf(random, name, depth + 1), ...flag(random, 'undoes', 0.25) };
  if (kind !== 'runner' && kind !== 'shards' && kind !== 'items') return { name, kind };
  const rare: Line[] = ['sleep', 'postpone', 'signal', 'flaky', 'broken', 'broken'];
  if (kind !== 'shards') rare.push('parts', 'brokenParts');
  return {
    name,
    kind,
    lines: some(random, 1, 4, () => (random.next() < 0.5 ? 'effect' : random.pick(rare))),
    progress: random.pick(['copy', 'steps', 'context', 'database'] as const),
    onAbort: random.pick(['return', 'throw', 'ignore'] as const),
  };
}

function stepsOf(random: Random, parent: string, depth: number): Work[] {
  const steps = some(random, 2, 5 - depth, (i) => ({
    ...workOf(random, `${parent}.${i}`, depth),
    ...flag(random, 'optional', 0.2),
  }));
  return steps.map((step, i) => {
    const before = steps.slice(0, i).filter(() => random.next() < 0.6);
    // Whether a wait that loses a race still fails depends on the time, so only optional ones race.
    const mayRace = before.length > 1 && before.every((each) => each.optional || !isWait(each));
    return {
      ...step,
      after: before.map(({ name }) => name),
      ...flag(random, 'any', mayRace ? 0.4 : 0),
      ...flag(random, 'handles', before.length === 1 ? 0.1 : 0),
      ...flag(random, 'elsewhere', isWait(step) ? 0 : 0.25),
    };
  });
}

/** Lists a work and its steps at any depth. */
export function treeOf(work: Work): Work[] {
  return [work, ...(work.steps ?? []).flatMap(treeOf)];
}

/** Yields the copies of a value that lack one item of a list, or one flag. */
export function* smaller<T>(value: T): Generator<T> {
  if (Array.isArray(value)) {
    for (const i of value.keys()) yield value.toSpliced(i, 1) as T;
    for (const [i, item] of value.entries()) for (const less of smaller<unknown>(item)) yield value.with(i, less) as T;
  } else if (typeof value === 'object' && value !== null)
    for (const [name, member] of Object.entries(value))
      for (const less of member === true ? [undefined] : smaller<unknown>(member)) yield { ...value, [name]: less };
}
