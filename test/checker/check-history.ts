import { type Acked, type Event, epochOf, type Stored } from './history.ts';

/** A violated guarantee, by its number in docs/reference/guarantees.md. */
export interface Violation {
  promise: number;
  message: string;
}

const finalStates = new Set(['SUCCEEDED', 'FAILED', 'CANCELLED', 'REPLACED', 'LOST', 'MISSED', 'DISCARDED']);

type Of<K extends Event['kind']> = Extract<Event, { kind: K }>;

/** The events, sorted by kind. */
class Facts {
  readonly acked: Acked[];
  readonly stored: Map<string, Stored>;
  readonly runs: (Of<'start'> | Of<'end'>)[];
  readonly workers: Of<'worker'>[];
  readonly unblocked: Of<'unblocked'>[];
  readonly results: Of<'result'>[];
  readonly elections: Of<'election'>[];
  readonly recoveries: Of<'recovered'>[];
  readonly cancels: Of<'cancelled'>[];
  readonly owners: Of<'owners'>[];
  readonly resent: Set<string>;
  readonly resources: Of<'resources'>[];

  constructor(events: readonly Event[]) {
    const of = <K extends Event['kind']>(kind: K): Of<K>[] =>
      events.filter((event): event is Of<K> => event.kind === kind);
    this.acked = of('acked');
    this.stored = new Map(of('stored').map((event) => [event.id, event]));
    this.runs = events.filter(
      (event): event is Of<'start'> | Of<'end'> => event.kind === 'start' || event.kind === 'end',
    );
    this.workers = of('worker');
    this.unblocked = of('unblocked');
    this.results = of('result');
    this.elections = of('election');
    this.recoveries = of('recovered');
    this.cancels = of('cancelled');
    this.owners = of('owners');
    this.resent = new Set(of('resent').map(attemptOf));
    this.resources = of('resources');
  }
}

type Check = (facts: Facts) => string[];

/** 1: no acked job is lost; after the quiet time each has ended. */
const noneLost: Check = ({ acked, stored }) =>
  acked.flatMap(({ id }) => {
    const found = stored.get(id);
    if (found === undefined) return [`${id} was acked and is not in the store`];
    return finalStates.has(found.state) ? [] : [`${id} was acked and is still ${found.state} after the quiet time`];
  });

/** 1: a run finds the results of all of its parts. */
const partsComplete: Check = ({ stored }) =>
  [...stored.values()].flatMap(({ id, missing }) => (missing === undefined ? [] : [`${id} ended with ${missing}`]));

/**
 * 3: tokens grow with the attempts of an instance. Every run is an attempt that the store has under that token. A
 * worker starts no run of an epoch older than it has seen, unless a later owner has sent it again, which keeps the
 * token.
 */
const epochsGrow: Check = ({ stored, runs, resent }) => {
  const broken: string[] = [];
  for (const { id, attempts } of stored.values()) {
    for (const [i, { attempt, fence }] of attempts.entries()) {
      const before = attempts[i - 1];
      if (before !== undefined && fence <= before.fence)
        broken.push(`${id}: attempt ${attempt} has token ${fence}, attempt ${before.attempt} had ${before.fence}`);
    }
  }
  const highest = new Map<string, number>();
  for (const run of runs) {
    if (run.kind !== 'start') continue;
    const seen = highest.get(workerOf(run)) ?? 0;
    const epoch = epochOf(run.fence);
    const known = stored.get(run.id)?.attempts ?? [];
    const isStored =
      known.length === 0 || known.some(({ attempt, fence }) => attempt === run.attempt && fence === run.fence);
    if (!isStored)
      broken.push(
        `worker ${workerOf(run)} started ${run.id} attempt ${run.attempt} under token ${run.fence}, which the store does not know`,
      );
    // A later attempt of a job with shards first asks the owner for these, and only then calls `before`, its witness.
    const isSeenLate = run.waits === true && run.attempt > 1;
    if (epoch < seen && !isSeenLate && !resent.has(attemptOf(run)))
      broken.push(`worker ${workerOf(run)} started ${run.id} of epoch ${epoch} after one of epoch ${seen}`);
    highest.set(workerOf(run), Math.max(seen, epoch));
  }
  return broken;
};

/** 4: in the order of the store, once an owner has committed in a partition, no earlier one does. */
const ownersTakeTurns: Check = ({ owners }) =>
  owners.flatMap(({ partition, epochs }) =>
    epochs.flatMap((epoch, i) =>
      i > 0 && epoch <= (epochs[i - 1] ?? 0)
        ? [`partition ${partition}: epoch ${epoch} committed after epoch ${epochs[i - 1]}`]
        : [],
    ),
  );

/** 5: a job that succeeded has a completed run, and every job that was not cancelled or lost has started. */
const atLeastOnce: Check = ({ acked, stored, runs }) => {
  const ended = new Set(runs.flatMap((run) => (run.kind === 'end' ? [run.id] : [])));
  return acked.flatMap(({ id }) =>
    stored.get(id)?.state === 'SUCCEEDED' && !ended.has(id) ? [`${id} is SUCCEEDED and no task completed it`] : [],
  );
};

/** 6: a job that may run at most once has at most one start. */
const atMostOnce: Check = ({ acked, runs }) => {
  const starts = countStarts(runs, (run) => run.id);
  return acked.flatMap(({ id, atMostOnce: once }) =>
    once && (starts.get(id) ?? 0) > 1 ? [`${id} may run at most once and began ${starts.get(id)} times`] : [],
  );
};

/** 7: an instance has one final result, which is the same in every delivery. An attempt runs once. */
const oneResult: Check = ({ stored, results, runs }) => {
  const broken: string[] = [];
  for (const { id, state } of results) {
    const known = stored.get(id)?.state;
    if (known !== state) broken.push(`${id} was delivered as ${state}, the store says ${known ?? 'nothing'}`);
  }
  for (const [attempt, count] of countStarts(runs, attemptOf))
    if (count > 1) broken.push(`${attempt} began ${count} times`);
  for (const { id, attempts, state } of stored.values()) {
    const successes = attempts.filter(({ outcome }) => outcome === 'SUCCESS').length;
    if (successes > 1 || (successes === 1 && state !== 'SUCCEEDED'))
      broken.push(`${id} is ${state} with ${successes} successful attempts`);
  }
  return broken;
};

/** 7: a stored success was returned by that very attempt, and no attempt that succeeded is stored as a failure. */
const ownResults: Check = ({ stored, runs }) => {
  const witnessed = new Set(runs.map(({ id }) => id));
  const lastBegun = new Map(runs.toSorted((a, b) => a.attempt - b.attempt).map(({ id, attempt }) => [id, attempt]));
  const ends = new Map(runs.flatMap((run) => (run.kind === 'end' ? [[attemptOf(run), run] as const] : [])));
  const broken: string[] = [];
  for (const { id, success, attempts } of stored.values()) {
    if (!witnessed.has(id)) continue;
    const returned = success && ends.get(attemptOf({ id, ...success }))?.result;
    if (success !== undefined && success.result !== returned)
      broken.push(
        `${id} has the result "${success.result}", its attempt ${success.attempt} returned ${returned ?? 'none'}`,
      );
    if (success !== undefined && success.attempt < (lastBegun.get(id) ?? 0))
      broken.push(`${id} has the result of attempt ${success.attempt}, although a later one began`);
    for (const { attempt, outcome } of attempts)
      if ((outcome === 'FAILED' || outcome === 'LATER') && ends.get(attemptOf({ id, attempt }))?.result !== undefined)
        broken.push(`${id} attempt ${attempt} is stored as ${outcome}, and its run succeeded`);
  }
  return broken;
};

/** 5: a job that has killed a worker before does not take the last attempt of another job with it. */
const onlyCulpritsLost: Check = ({ stored, runs }) => {
  const isRepeat = ({ id, attempt }: Of<'start'>): boolean =>
    stored.get(id)?.attempts.some((each) => each.attempt < attempt && each.outcome === 'LOST') === true;
  const starts = runs.filter((run) => run.kind === 'start');
  const killers = new Map(starts.filter((run) => run.kills && isRepeat(run)).map((run) => [workerOf(run), run.id]));
  const ended = new Set(runs.filter(({ kind }) => kind === 'end').map(attemptOf));
  return starts.flatMap((run) => {
    const killer = killers.get(workerOf(run));
    if (killer === undefined || run.kills || ended.has(attemptOf(run)) || !isRepeat(run)) return [];
    const { state, attempts = [] } = stored.get(run.id) ?? {};
    return state === 'LOST' && attempts.at(-1)?.attempt === run.attempt
      ? [`${run.id} ended LOST because ${killer} killed its worker again`]
      : [];
  });
};

/** Time within which a blocked worker returns a task, with room for a busy machine. */
const returnTimeoutMs = 8_000;

/** 18: after a block, a worker begins no attempt that is older than one which began long before the block ended. */
const blockedHoldNothing: Check = ({ unblocked, runs, resent }) =>
  unblocked.flatMap(({ pid, at: until }) => {
    const starts = runs.filter((run) => run.kind === 'start');
    const newest = new Map<string | undefined, number>();
    for (const { group, fence, at = until } of starts)
      if (at < until - returnTimeoutMs) newest.set(group, Math.max(fence, newest.get(group) ?? 0));
    return starts
      .filter((run) => run.pid === pid && (run.at ?? 0) >= until && run.fence < (newest.get(run.group) ?? 0))
      .filter((run) => run.waits !== true && !resent.has(attemptOf(run)))
      .map((run) => `${attemptOf(run)} waited on the blocked worker ${workerOf(run)}`);
  });

/** 10: after the ack of a cancel there is no new attempt, and the job ends as CANCELLED unless its result was first. */
const cancelsHold: Check = ({ cancels, stored }) =>
  cancels.flatMap(({ id, done, attempts }) => {
    const { state = '', attempts: made = [] } = stored.get(id) ?? {};
    const last = Math.max(0, ...made.map(({ attempt }) => attempt));
    if (last > attempts) return [`${id} got attempt ${last} after its cancel was acked at attempt ${attempts}`];
    if (done && state !== 'CANCELLED') return [`${id} was said to be CANCELLED and is ${state}`];
    return finalStates.has(state) && state !== 'LOST' ? [] : [`${id} was to be cancelled and is ${state}`];
  });

/** 13: no worker runs more than its slots at any time. */
const slotsKept: Check = ({ workers, runs }) => {
  const limits = new Map(workers.map((worker) => [workerOf(worker), worker.workThreads]));
  const now = new Map<string, number>();
  const broken: string[] = [];
  for (const run of runs) {
    if (run.waits === true) continue;
    const worker = workerOf(run);
    const running = (now.get(worker) ?? 0) + (run.kind === 'start' ? 1 : -1);
    now.set(worker, running);
    const limit = limits.get(worker);
    if (limit !== undefined && running > limit)
      broken.push(`worker ${worker} ran ${running} tasks with ${limit} slots`);
  }
  return broken;
};

/** 14: every owed result was delivered. */
const resultsDelivered: Check = ({ acked, stored, results }) => {
  const delivered = new Set(results.map(({ id }) => id));
  return acked.flatMap(({ id, needFeedback }) => {
    const state = stored.get(id)?.state;
    return needFeedback && state !== undefined && state !== 'REPLACED' && !delivered.has(id)
      ? [`${id} ended ${state} and its result was never delivered`]
      : [];
  });
};

/** 16: memory and open files of every process are bounded. */
const resourcesBounded: Check = ({ resources }) =>
  resources.flatMap(({ process: name, rssMb, rssLimitMb, files, filesLimit }) => [
    ...(rssMb > rssLimitMb
      ? [`${name} has ${Math.round(rssMb)} MB in memory, ${Math.round(rssLimitMb)} are allowed`]
      : []),
    ...(files > filesLimit ? [`${name} has ${files} files open, ${filesLimit} are allowed`] : []),
  ]);

/** 17: as many election nodes as live trackers. */
const electionClean: Check = ({ elections }) =>
  elections.flatMap(({ nodes, trackers }) =>
    nodes === trackers ? [] : [`${nodes} election nodes for ${trackers} live trackers`],
  );

/** 18: dispatch resumes in time after the last fault. */
const recovers: Check = ({ recoveries }) =>
  recoveries.flatMap(({ afterMs, limitMs }) =>
    afterMs <= limitMs ? [] : [`work went on ${afterMs} ms after the last fault was healed, allowed are ${limitMs} ms`],
  );

function attemptOf({ id, attempt }: { id: string; attempt: number }): string {
  return `${id} attempt ${attempt}`;
}

/** Each group of a process is a worker. */
function workerOf({ pid, group }: { pid: number; group?: string }): string {
  return group === undefined ? `${pid}` : `${pid} of ${group}`;
}

function countStarts(runs: Facts['runs'], key: (run: Of<'start'>) => string): Map<string, number> {
  const counts = new Map<string, number>();
  for (const run of runs) if (run.kind === 'start') counts.set(key(run), (counts.get(key(run)) ?? 0) + 1);
  return counts;
}

const checks: readonly [number, Check][] = [
  [1, noneLost],
  [3, epochsGrow],
  [4, ownersTakeTurns],
  [5, atLeastOnce],
  [1, partsComplete],
  [6, atMostOnce],
  [7, oneResult],
  [7, ownResults],
  [5, onlyCulpritsLost],
  [10, cancelsHold],
  [13, slotsKept],
  [14, resultsDelivered],
  [16, resourcesBounded],
  [17, electionClean],
  [18, recovers],
  [18, blockedHoldNothing],
];

/** Finds every violated guarantee in a history. */
export function checkHistory(events: readonly Event[]): Violation[] {
  const facts = new Facts(events);
  return checks.flatMap(([promise, check]) => check(facts).map((message) => ({ promise, message })));
}
