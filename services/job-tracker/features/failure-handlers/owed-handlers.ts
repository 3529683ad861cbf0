/**
 * The announced handlers that one group is owed, under one ownership.
 *
 * The owner hears of each end, and keeps the run until its handler's job is admitted, or for a cancel until that job has ended.
 * The store has a watermark, before which all jobs are admitted. A new owner reads the ends after it, and the live jobs of
 * cancel handlers. No run of the group begins before that, nor before the first watermark is stored.
 *
 * The cancel handler of a part holds the task of its outermost run. That run may end before its parts, so it is kept until
 * they have stopped, also if it has no handler itself.
 */
import { cancelledSuffix, cleanUpPrefix, failedSuffix } from '../../../../shared/definitions/failure.ts';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { isId } from '../../../../shared/ids.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { KeyHolds } from '../../core/complete/keys/key-holds.ts';
import type { CommitPipeline } from '../../core/queue/commit-pipeline.ts';
import type { OwnedPartition } from '../../core/queue/owned-groups.ts';
import { hasParts } from '../../core/queue/part-pages.ts';
import type { Catalog, DocumentKind } from '../../store/catalog/catalog.ts';
import { runPages } from '../../store/find-runs.ts';
import type { AttemptRow, InstanceRow, WithStatus } from '../../store/status-store.ts';
import { handlersByGroup } from './failure-handlers.ts';
import { outermostIfHandled } from './handled-runs.ts';
import {
  admitHandler,
  type Handler,
  type HandlerJobDeps,
  isCancelled,
  retriesOf,
  wantsCleanUp,
  wantsFailureHandler,
} from './handler-job.ts';
import { handlerIdOf } from '../../core/reads/handler-id.ts';

export interface OwedHandlerDeps extends HandlerJobDeps {
  store: HandlerJobDeps['store'] & WithStatus<'listInstances' | 'listLive' | 'listAttempts' | 'listByIds' | 'findJobs'>;
  catalog: Catalog;
  pipeline: Pick<CommitPipeline, 'barrier'>;
  keyHolds: Pick<KeyHolds, 'findLiveBelow'>;
  clock: Clock;
  /** Called when a task waits for no cancel handler any more. */
  onCleanedUp: (taskId: string) => void;
  onError: (error: unknown) => void;
}

/** By group. A group has one as soon as any of its runs may have a handler. */
export const announcedWatermarks: DocumentKind<{ readUntil: number }> = 'announced-watermark';

/** Distance of the watermark from the present, which covers commits on their way and the differences between clocks. */
const lagMs = 10_000;
/** Maximum age of the stored watermark of a group that works, and of an idle one. It bounds what a new owner reads. */
const [maxUnsavedMs, maxIdleMs] = [60_000, 3_600_000];
/** Number of runs whose jobs are in memory at the same time. */
const pageSize = 20;

interface Owed {
  /** The ended run, without its job. */
  run: InstanceRow;
  /** The task whose runs wait for it. */
  heldTask: string | undefined;
  isAdmitted: boolean;
}

export class OwedHandlers {
  readonly owned: OwnedPartition;
  /** Why jobs could not be admitted in the last pass. */
  refusal: string | undefined;
  /** Start of the last pass that has known all earlier ends. */
  knownUntil = 0;
  /** Whether a run has begun or ended since the watermark was stored. */
  isBusy = false;
  readonly #deps: OwedHandlerDeps;
  readonly #group: string;
  /** By the id of the handler's job. */
  readonly #owed = new Map<string, Owed>();
  /** The cancelled runs among them, by the task that they hold. */
  readonly #cancelled = new Map<string, Set<string>>();
  /** The parts whose end a cancel handler waits for. */
  readonly #awaited = new Set<string>();
  readonly #reads = new Set<Promise<void>>();
  #loading: Promise<void> | undefined;
  #isLoaded = false;
  #failedReads = 0;
  #savedUntil = 0;
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<number> | undefined;

  constructor(deps: OwedHandlerDeps, group: string, owned: OwnedPartition) {
    this.#deps = deps;
    this.#group = group;
    this.owned = owned;
  }

  /** Whether it is certain that no task waits for a cancel handler. */
  get isSettled(): boolean {
    return this.#isLoaded && this.#reads.size + this.#cancelled.size === 0;
  }

  /** Resolves when all ends are known of which this tracker has heard so far. Rejects if the store fails. */
  async known(): Promise<void> {
    await Promise.all(this.#reads);
    while (!this.#isLoaded) await (this.#loading ??= this.#load().finally(() => (this.#loading = undefined)));
  }

  /** Returns the id of a cancelled run whose handler the task waits for. */
  cancelledOf(taskId: string): string | undefined {
    return this.#cancelled.get(taskId)?.values().next().value;
  }

  /** Whether the handler of a known run is still to be admitted. */
  isOpen(run: InstanceRow): boolean {
    return this.#owed.get(handlerIdOf(run))?.isAdmitted === false;
  }

  /** Reads a run that has just ended, and starts its handler if it has one. */
  read(id: string): void {
    this.isBusy = true;
    const reading: Promise<void> = this.#deps.store.status
      .findInstance({ id })
      .then(async (run) => void (run && (await this.#add(run)) && this.pass()))
      .catch(() => {
        // The next load finds the run.
        this.#isLoaded = false;
        this.#failedReads++;
      })
      .then(() => void this.#reads.delete(reading));
    this.#reads.add(reading);
  }

  /** Handles the end of any run, which may be the job of a handler or an awaited part. */
  ended(id: string): void {
    if (this.#owed.size > 0) this.#remove(id);
    if (this.#awaited.delete(id)) void this.pass();
  }

  /** Admits the jobs for the ends that were stored before the call, and resolves with their number. Never rejects. */
  pass(): Promise<number> {
    return (this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      return (this.#running = this.#pass().catch((error: unknown) => (this.#deps.onError(error), 0)));
    }));
  }

  async #pass(): Promise<number> {
    const { pipeline, clock } = this.#deps;
    const startedAt = clock.now();
    // An end gets its time before its commit.
    await pipeline.barrier();
    await this.known();
    this.knownUntil = startedAt;
    this.#awaited.clear();
    const open = [...this.#owed].filter(([, { isAdmitted }]) => !isAdmitted);
    const byKind = Object.groupBy(open, ([, { run }]) => (isCancelled(run.state) ? 'cancels' : 'failures'));
    let [admitted, refusal] = [0, undefined as string | undefined];
    // A full backlog refuses only the handlers of failures.
    for (const list of [byKind.cancels ?? [], byKind.failures ?? []])
      for (let at = 0; at < list.length && !this.owned.leaving; at += pageSize) {
        const results = await Promise.allSettled(list.slice(at, at + pageSize).map((each) => this.#start(...each)));
        admitted += results.filter((result) => result.status === 'fulfilled' && result.value).length;
        const refused = results.find((result) => result.status === 'rejected');
        if (refused === undefined) continue;
        refusal = messageOf(refused.reason);
        break;
      }
    this.refusal = refusal;
    await this.#moveWatermark(startedAt);
    return admitted;
  }

  /** Admits the job of a handler, unless parts still run. Resolves with whether it has. */
  async #start(id: string, owed: Owed): Promise<boolean> {
    const { store, keyHolds, pipeline, onError } = this.#deps;
    const { run } = owed;
    const isCleanUp = isCancelled(run.state);
    const hasBegun = !isCleanUp || (await store.status.listAttempts(run.id)).some(mayHaveBegun);
    const livePart = isCleanUp && hasBegun ? await keyHolds.findLiveBelow(run.id) : undefined;
    if (livePart !== undefined) return (this.#awaited.add(livePart), false);
    if (isCleanUp && !wantsCleanUp(run)) {
      // The ends of its parts must be known, since they hold the task from now on.
      await pipeline.barrier();
      await this.known();
      this.#remove(id);
      return false;
    }
    const isAdmitted = hasBegun && (await admitHandler(this.#deps, run, this.#handlerOf(run), onError));
    // An earlier owner may have admitted it.
    const lives = isCleanUp && (isAdmitted || (await store.status.findInstance({ id }))?.endedAt === 0);
    if (lives) owed.isAdmitted = true;
    else this.#remove(id);
    return isAdmitted;
  }

  #handlerOf(run: InstanceRow): Handler {
    const { type, handlers } = run;
    const announced = { type, handlesParts: true, ...retriesOf(run) };
    if (wantsCleanUp(run)) return { ...announced, handler_type: type + cancelledSuffix };
    const declared = handlersByGroup(this.#deps.catalog).get(this.#group)?.get(type)?.value;
    return declared ?? { ...announced, handler_type: type + failedSuffix, ...handlers?.onFailure };
  }

  async #add(run: InstanceRow): Promise<boolean> {
    const { store } = this.#deps;
    const isOwed =
      wantsCleanUp(run) || wantsFailureHandler(run) || (mayLeaveParts(run) && (await hasParts(store, run)));
    const outermost = isOwed ? await outermostIfHandled(store, run) : undefined;
    if (outermost === undefined) return false;
    const id = handlerIdOf(run);
    if (this.#owed.has(id)) return false;
    const heldTask = isCancelled(run.state) && outermost.nodeGroup === this.#group ? outermost.taskId : undefined;
    this.#owed.set(id, { run: { ...run, job: undefined, runState: undefined }, heldTask, isAdmitted: false });
    if (heldTask !== undefined) this.#cancelled.getOrInsertComputed(heldTask, () => new Set()).add(run.id);
    return true;
  }

  #remove(id: string): void {
    const { run, heldTask } = this.#owed.get(id) ?? {};
    this.#owed.delete(id);
    if (run === undefined || heldTask === undefined) return;
    const cancelled = this.#cancelled.get(heldTask);
    if (!cancelled?.delete(run.id) || cancelled.size > 0) return;
    this.#cancelled.delete(heldTask);
    this.#deps.onCleanedUp(heldTask);
  }

  async #load(): Promise<void> {
    const { store, catalog, clock } = this.#deps;
    const failedReads = this.#failedReads;
    const stored = await catalog.find(announcedWatermarks, this.#group);
    if (stored === undefined) await this.#save(clock.now() - lagMs);
    else this.#savedUntil = stored.value.readUntil;
    // A watermark in the future is left by a clock that was set back.
    const from = Math.min(this.#savedUntil, clock.now() - lagMs);
    const states = ['FAILED', 'LOST', 'CANCELLED', 'REPLACED'] as const;
    for await (const runs of runPages(store, { nodeGroup: this.#group, states, from }, 1_000, { withParts: true }))
      await Promise.all(runs.map((run) => this.#add(run)));
    // The ids of runs begin with a digit or one of the first letters.
    for (let after: string | undefined = cleanUpPrefix; after !== undefined;) {
      const { rows, nextAfter } = await store.status.listLive(this.#group, after, 1_000, `${cleanUpPrefix}g`);
      for (const { taskId, type } of rows) {
        const id = taskId.slice(cleanUpPrefix.length);
        const run = type.endsWith(cancelledSuffix) && isId(id) && (await store.status.findInstance({ id }));
        if (run) await this.#add(run);
      }
      after = nextAfter;
    }
    this.#isLoaded = failedReads === this.#failedReads;
  }

  async #moveWatermark(startedAt: number): Promise<void> {
    let readUntil = startedAt - lagMs;
    for (const { run, isAdmitted } of this.#owed.values())
      if (!isAdmitted) readUntil = Math.min(readUntil, run.endedAt);
    const movedMs = readUntil - this.#savedUntil;
    const isSaved = movedMs > -lagMs && movedMs < (this.isBusy ? maxUnsavedMs : maxIdleMs);
    if (isSaved || !this.#isLoaded || this.owned.leaving) return;
    this.isBusy = false;
    await this.#save(readUntil);
  }

  async #save(readUntil: number): Promise<void> {
    const { catalog } = this.#deps;
    const before = await catalog.find(announcedWatermarks, this.#group);
    if (!(await catalog.put(announcedWatermarks, this.#group, { readUntil }, before, this.owned)))
      throw new Error(`the handlers of group ${this.#group} have another owner`);
    this.#savedUntil = readUntil;
  }
}

/** Whether an outermost run may have parts that stop after its end, and get cancel handlers then. */
function mayLeaveParts({ state, parent, attempts, skipsHandlers }: InstanceRow): boolean {
  return isCancelled(state) && parent === undefined && attempts > 0 && !skipsHandlers;
}

/** Whether an attempt may have called the runner. One that is lost may have. */
function mayHaveBegun({ outcome, startedAt, endCause }: AttemptRow): boolean {
  if (endCause === 'END_CAUSE_UNREADABLE_PAYLOAD' || endCause === 'END_CAUSE_UNKNOWN_MEMBERS') return false;
  return outcome !== 'INTERRUPTED' || startedAt > 0;
}
