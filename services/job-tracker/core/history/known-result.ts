import { isDeepStrictEqual } from 'node:util';
import { RefusedWork } from './refused-work.ts';
import { lruCache } from '../../../../shared/lru-cache.ts';
import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { decodeJob, readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import { earlierRunGone, maxRepeats } from '../../../../shared/job/repeats.ts';
import { journalPrefix } from '../../../../shared/workflow/journal.ts';
import { contentFields } from '../../../../shared/workflow/part-content.ts';
import { type ObstacleStore, succeededAlone } from './done-work.ts';
import { checkChangedPart } from './changed-part.ts';
import { inheritedBy } from './inherited.ts';
import { takeOverJobPart } from './job-parts.ts';
import { checkOtherAdders, checkRenamed, earlierNameOf } from './moved-parts.ts';
import { refuseRacingStep } from './racing-step.ts';
import { withRepeated, withReruns } from '../../store/find-runs.ts';
import { findPart, requireSameBatch } from '../queue/find-part.ts';
import { hasParts, someHasParts } from '../queue/part-pages.ts';
import { PartPositions } from './part-positions.ts';
import type { Inherited } from '../../store/queue-rows.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import type { RunState } from '../../store/run-state-store.ts';
import { repeatedState, stateLeftBy } from './repeated-state.ts';
import { onlyStepElsewhere } from '../../../../shared/workflow/step-elsewhere.ts';
import { batchOf, isJobPart } from '../../../../shared/workflow/batches.ts';
import { isBeyondDeleted } from './deleted-runs.ts';
import { refusingErased } from './erased-work.ts';

/** Time after which an earlier run that no rerun has asked for is forgotten. It holds an entry for each numbered part. */
const idleRunMs = 10 * 60_000;

export type KnownResultStore = ObstacleStore;

/** The work that a job keeps from earlier runs: a result, so that it need not run, a state to begin with, or nothing. */
export type Known = { kind: 'result'; result: string } | { kind: 'state'; state: RunState } | { kind: 'nothing' };

/** The findings of a search in the runs that a job repeats. */
export interface Findings {
  known: Known;
  /** Warnings for the reply. */
  warnings: readonly string[];
  /** Number of the wait that has covered the part in an earlier run. 0 if none has. */
  earlierWait: number;
  /** Facts of the earlier runs that the policy of the job must keep. */
  inherited?: Inherited | undefined;
  /** For a part that is a job of its own: the id that it had in an earlier run. It goes on from there. */
  repeats?: string;
}

const nothing: Known = { kind: 'nothing' };

export const noFindings: Findings = { known: nothing, warnings: [], earlierWait: 0 };

const knownResult = (result: string | undefined): Known =>
  result === undefined ? nothing : { kind: 'result', result };
const knownState = (state: RunState | undefined): Known => (state === undefined ? nothing : { kind: 'state', state });

/** A part of one earlier run, compared with the job that a later run adds under its name. */
interface Match {
  /** The stored part with that name, even if it is another piece of work. */
  earlier: InstanceRow | undefined;
  stored: Job__Output;
  /** Whether both have the same content, or belong to a batch and have the same name. */
  isSame: boolean;
  /** Whether the earlier run did not have this piece of work. */
  isAbsent: boolean;
  /** Whether a named part has other content than before. */
  hasChanged: boolean;
  warnings: string[];
}

/** A run that others repeat. Its members are undefined until they are needed. */
interface EarlierRun {
  /** Id of the run that it repeats in turn, or empty. Resolves with undefined if it is deleted. */
  repeats?: Promise<string | undefined>;
  positions?: PartPositions;
  /** Promise of the newest answer. */
  answered?: Promise<unknown>;
}

/** Finds the result or state that a job or part takes over from an earlier run. */
export class KnownResults {
  readonly #store: KnownResultStore;
  readonly #runs = lruCache<string, EarlierRun>(10 * maxRepeats, idleRunMs);

  constructor(store: KnownResultStore) {
    this.#store = refusingErased(store);
  }

  /**
   * Returns no result if the part must run: it did not succeed there, had other content, or added parts, which only it
   * can add again. The answers for one run come in the order of the calls, so that its parts are stored in that order.
   */
  of(job: Job__Output): Promise<Findings> {
    const runId = job.parent?.repeats ?? '';
    const run = this.#run(job, runId);
    const found = this.#search(job, runId);
    const answer = Promise.allSettled([run.answered, found]).then(() => found);
    // A failed read is not cached.
    run.answered = answer.catch(
      (error: unknown) => toLtsError(error).reason === 'INVALID_ARGUMENT' || this.#runs.clear(),
    );
    return answer;
  }

  sweep(): void {
    this.#runs.purgeStale();
  }

  invalidate(): void {
    this.#runs.clear();
  }

  /** A job of another group finds no parts of a run, and must not share that finding. */
  #run({ node_group: group }: Job__Output, runId: string): EarlierRun {
    const run = this.#runs.get(`${group} ${runId}`) ?? {};
    this.#runs.set(`${group} ${runId}`, run);
    return run;
  }

  async #search(job: Job__Output, runId: string): Promise<Findings> {
    if (job.parent && !job.parent.step && runId !== '') return this.#searchPart(job, runId);
    if (isJobPart(job.parent) && runId !== '') return this.#searchJobPart(job, runId);
    const known = runId === '' ? await this.#stateOf(job) : knownResult(await this.#resultOfStep(job, runId));
    if (known.kind === 'result' || (job.parent && !job.parent.step)) return { ...noFindings, known };
    const inherited = await inheritedBy(this.#store, job, known.kind === 'state' ? known.state : undefined);
    return { ...noFindings, known, inherited };
  }

  /** The worker of a workflow names the run that has the result, and the parts that a step adds are its own. */
  async #resultOfStep(job: Job__Output, runId: string): Promise<string | undefined> {
    const step = await (job.repeats
      ? this.#store.status.findInstance({ id: job.repeats })
      : findPart(this.#store, runId, job.task_id));
    if (step === undefined) await this.#refuseNew(job, job.parent?.instance_id ?? '');
    if (step?.nodeGroup !== job.node_group || step.state !== 'SUCCEEDED') return undefined;
    return isSameStep(decodeJob(step.job ?? Buffer.alloc(0)), job) ? step.message : undefined;
  }

  /** Walks back through the chain of earlier runs, until one of them decides what the part takes over. */
  async #searchPart(job: Job__Output, newestRunId: string): Promise<Findings> {
    const warnings: string[] = [];
    let earlierWait = 0;
    // A run that had the part without a result proves that a deleted run before it had no result either.
    let wasDue = false;
    let runId = newestRunId;
    for (let depth = 1; ; depth++) {
      const run = this.#run(job, runId);
      run.positions ??= new PartPositions(this.#store, { id: runId, nodeGroup: job.node_group });
      const match = await this.#match(job, runId, run.positions);
      if (match === undefined) break;
      const { earlier, isSame, isAbsent, hasChanged } = match;
      warnings.push(...match.warnings);
      if (!isAbsent) earlierWait = Math.max(earlierWait, earlier?.waitNumber ?? 0);
      const hasFailed = earlier !== undefined && earlier.state !== 'SUCCEEDED';
      const ofOwnRerun = hasFailed ? await this.#rerunAlone(earlier, job, isSame) : nothing;
      if (ofOwnRerun.kind !== 'nothing') return { known: ofOwnRerun, warnings, earlierWait };
      if (earlier && hasChanged) warnings.push(...(await checkChangedPart(this.#store, earlier)));
      const known = await knownFrom(match, run.positions);
      if (known.kind !== 'undecided') return { known, warnings, earlierWait };
      if (depth === maxRepeats) break;
      run.repeats ??= this.#repeatedBy(runId);
      const olderRunId = await run.repeats;
      wasDue ||= !isAbsent;
      if (olderRunId === undefined && !wasDue) await this.#refuseUnknownPart(job);
      if (!olderRunId) break;
      runId = olderRunId;
    }
    return { known: nothing, warnings, earlierWait };
  }

  /** Finds the newest earlier run that has a part of this name. That part has taken over what the older ones had. */
  async #searchJobPart(job: Job__Output, newestRunId: string): Promise<Findings> {
    let runId: string | undefined = newestRunId;
    for (let depth = 1; runId && depth <= maxRepeats; depth++) {
      const earlier = await findPart(this.#store, runId, job.task_id);
      if (earlier)
        return earlier.nodeGroup === job.node_group ? takeOverJobPart(this.#store, job, earlier) : noFindings;
      const run = this.#run(job, runId);
      run.repeats ??= this.#repeatedBy(runId);
      runId = await run.repeats;
    }
    if (runId === undefined) await this.#refuseUnknownPart(job);
    return noFindings;
  }

  /** Returns undefined if the earlier run belongs to another group. */
  async #match(job: Job__Output, runId: string, positions: PartPositions): Promise<Match | undefined> {
    const name = await earlierNameOf(this.#store, job, positions);
    const earlier = name ? await findPart(this.#store, runId, name) : undefined;
    if (earlier !== undefined && earlier.nodeGroup !== job.node_group) return undefined;
    const stored = decodeJob(earlier?.job ?? Buffer.alloc(0));
    const batch = batchOf(job.parent);
    if (batch) requireSameBatch(earlier, batch);
    const isByName = batch !== undefined && (await positions.keyOf(job.task_id)) === name;
    const isSame = earlier !== undefined && (isByName || isSamePart(stored, job));
    const differs = !isSame && !job.shard;
    const isNamed = !job.parent?.occurrence;
    // A position says nothing about the work.
    const isAbsent = earlier === undefined || (differs && (await positions.keyOf(earlier.taskId)) !== name);
    const isRenamed = isAbsent && differs && isNamed && (await checkRenamed(this.#store, job, positions));
    const warnings = isAbsent && !isNamed && name ? await checkOtherAdders(this.#store, job, positions, name) : [];
    return { earlier, stored, isSame, isAbsent, hasChanged: differs && isNamed && !isRenamed, warnings };
  }

  /** Returns the result or state of a failed part that was rerun by its own id. Refuses it if only that rerun can go on. */
  async #rerunAlone(part: InstanceRow, job: Job__Output, isSame: boolean): Promise<Known> {
    const reruns = (await withReruns(this.#store, [part])).slice(1);
    if (!isSame && !reruns.some((each) => isSamePart(decodeJob(each.job ?? Buffer.alloc(0)), job))) return nothing;
    const done = reruns.find(({ state, endedAt }) => state === 'SUCCEEDED' || endedAt === 0);
    if (done?.endedAt === 0)
      throw new LtsError(
        'INVALID_ARGUMENT',
        `this part is already being retried as run ${done.id}; retry the parent when that run ends`,
      );
    if (done) return knownResult(done.message);
    if (await someHasParts(this.#store, reruns))
      throw new LtsError(
        'INVALID_ARGUMENT',
        `a separate retry of this part has added parts; finish that retry first with "lts job retry ${reruns.at(-1)?.id}"`,
      );
    const saved = reruns.findLast(({ runState }) => runState?.checkpoint);
    return knownState(saved && (await stateLeftBy(saved, () => Promise.resolve(false))));
  }

  async #repeatedBy(id: string): Promise<string | undefined> {
    const run = await this.#store.status.findInstance({ id });
    return run && readGivenFields(run.job ?? Buffer.alloc(0)).repeats;
  }

  /** Refuses a part that may have run in a deleted run, unless one of the later runs has got beyond that one. */
  async #refuseUnknownPart(job: Job__Output): Promise<void> {
    const { status } = this.#store;
    const adder = await status.findInstance({ id: job.parent?.instance_id ?? '' });
    const isStep = readGivenFields(adder?.job ?? Buffer.alloc(0)).parent?.step;
    const own = adder?.parent !== undefined && !isStep ? await status.findInstance({ id: adder.parent }) : adder;
    if (own === undefined) return;
    const runs = await withRepeated(this.#store, own);
    if (await isBeyondDeleted(this.#store, runs)) return;
    for (const run of batchOf(job.parent) ? [] : runs) {
      const checkpoint = run.runState?.checkpoint;
      // A run gets the checkpoint of an earlier one only together with its parts, except those of batches.
      if (checkpoint && (checkpoint.startsWith(journalPrefix) || (await hasParts(this.#store, run)))) return;
    }
    await this.#refuseNew(job, own.id);
  }

  /** Refuses a part for its deleted earlier run, unless it is only added again. */
  async #refuseNew(job: Job__Output, runId: string): Promise<void> {
    if (!(await findPart(this.#store, runId, job.task_id)))
      throw new RefusedWork('END_CAUSE_EARLIER_RUN_DELETED', earlierRunGone);
  }

  async #stateOf(job: Job__Output): Promise<Known> {
    const result = job.parent?.step ? await this.#resultOfFailedStep(job) : undefined;
    if (result !== undefined) return knownResult(result);
    await refuseRacingStep(this.#store, job);
    return knownState(await repeatedState(this.#store, job));
  }

  /** Returns the result of a step that has succeeded by its own id, or was cancelled before it had reported a known one. */
  async #resultOfFailedStep(job: Job__Output): Promise<string | undefined> {
    const earlier = await this.#store.status.findInstance({ id: job.repeats });
    if (earlier?.nodeGroup !== job.node_group) return undefined;
    const stored = decodeJob(earlier.job ?? Buffer.alloc(0));
    if (!isSameStep(stored, job)) return undefined;
    return stored.known_result ?? (await succeededAlone(this.#store, earlier))?.message;
  }
}

/** Decides by one earlier run. The answer is `undecided` if the part did no work there, so that an older run may know more. */
async function knownFrom(
  { earlier, stored, isSame, isAbsent }: Match,
  positions: PartPositions,
): Promise<Known | { kind: 'undecided' }> {
  const hasSucceeded = earlier?.state === 'SUCCEEDED';
  if (isSame && !hasSucceeded && stored.known_result !== undefined) return knownResult(stored.known_result);
  if (isAbsent || earlier === undefined) return { kind: 'undecided' };
  if (!hasSucceeded && earlier.runState === undefined) {
    const hasRun = earlier.attempts > 0 && stored.known_result === undefined;
    return hasRun ? nothing : { kind: 'undecided' };
  }
  if (!isSame) return nothing;
  const hasAddedParts = (): Promise<boolean> => positions.hasAdded(earlier.id);
  if (!hasSucceeded) return knownState(await stateLeftBy(earlier, hasAddedParts));
  return (await hasAddedParts()) ? nothing : knownResult(earlier.message);
}

/** Whether a step works on the data that it had in an earlier run. Other edits of its schedule do not undo its work. */
function isSameStep(stored: Job__Output, job: Job__Output): boolean {
  const payloadOf = (each: Job__Output): unknown =>
    (each.payload.length === 0 && onlyStepElsewhere(each)?.job?.payload) || each.payload;
  return haveSameInputs(stored, job) && isDeepStrictEqual(payloadOf(stored), payloadOf(job));
}

function isSamePart(stored: Job__Output, job: Job__Output): boolean {
  return contentFields.every((field) =>
    field === 'inputs' && job.shard ? haveSameInputs(stored, job) : isDeepStrictEqual(stored[field], job[field]),
  );
}

/** Compares the inputs that both have. An edit can change the edges, and `any` gets the results that happen to be there. */
function haveSameInputs(stored: Job__Output, job: Job__Output): boolean {
  return Object.entries(job.inputs).every(([name, text]) => (stored.inputs[name] ?? text) === text);
}
