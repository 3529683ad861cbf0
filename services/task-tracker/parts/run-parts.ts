import { guardedResult } from './guarded-result.ts';
import type { EndCause } from '../../../shared/job/ends/end-cause.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { InstanceState } from '../../../shared/grpc/generated/lts/v1/InstanceState.ts';
import type { ListInstancesRequest } from '../../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import type { ListInstancesResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { isTruncated } from '../../../shared/text/truncated.ts';
import { traceFields } from '../../../shared/trace/trace-context.ts';
import { batchOf, namedOrigin, originOfBatch } from '../../../shared/workflow/batches.ts';
import { rootForJobs } from '../../../shared/workflow/passed-root.ts';
import { Outcome } from '../run/outcome.ts';
import type { EndedParts, NamedPart, PartResult } from '../run/runner.ts';
import { requireCurrent, requireStored } from './confirm-wait.ts';
import { findInstance, unlessNotFound } from './find-instance.ts';
import { isGivenAsJob } from './job-part.ts';
import { NewsWatch } from './news-watch.ts';
import { oldestFirst, type ReadPage } from './oldest-first.ts';
import type { OwnerCalls } from './owner-calls.ts';
import { checkPartNames, PartEncoder, type PartPlace } from './part-encoder.ts';
import type { PartWindow } from './part-window.ts';
import type { PartsOwner } from './parts-owner.ts';
import { sendAll } from './send-all.ts';
import type { Part } from './send-parts.ts';
import { UnreadFailures } from './unread-failures.ts';
import { Batches } from './batches.ts';
import { numberForm } from '../../../shared/workflow/part-id.ts';

/** Results on one page. The tracker starts no job while it encodes a page. */
const resultsPerPage = 100;
/** Maximum pause between two listings of the unfinished parts, while they need polling. */
export const busyPauseMs = 1_000;

/** Number of the wait for the shards. It follows the batches of the hook `before`, however many that has. */
const shardsWaitNumber = 1_000_000;

export const liveStates: InstanceState[] = [
  'INSTANCE_STATE_WAITING',
  'INSTANCE_STATE_READY',
  'INSTANCE_STATE_EXECUTING',
  'INSTANCE_STATE_CANCELLING',
];
const failedStates: InstanceState[] = ['INSTANCE_STATE_FAILED', 'INSTANCE_STATE_LOST', 'INSTANCE_STATE_CANCELLED'];

/** A step of a workflow, as a job with its name as task_id. */
export interface NewStep {
  job: Job;
  /** Id of an earlier run of the workflow in which the step succeeded. Empty if the step must run. */
  repeats: string;
  /** An earlier run of the step whose succeeded parts do not run again. Empty if there is none. */
  repeatsParts: string;
}

/** Hooks that the worker's own runners add to a wait for parts. */
export interface WaitHooks {
  /** Called while parts have not ended; it may cancel some. Resolves with whether it wants to be called again soon. */
  poll?: () => Promise<boolean>;
  /** Whether a part counts for the failures and the results. */
  counts?: (part: Instance__Output) => boolean;
}

/**
 * The parts that one attempt adds and waits for. A part has a name within its run, and adding it again finds the first
 * one: a later attempt of the same run adds them all again, and only those run that have not run before.
 */
export class RunParts {
  /** The failures that the runner must read before it returns or sleeps. A durable run keeps its own in its journal. */
  readonly unread = new UnreadFailures();
  readonly #owner: PartsOwner;
  readonly #calls: OwnerCalls;
  readonly #encoder: PartEncoder;
  #batches: Batches | undefined;
  #hasAdded = false;
  #storedCheck: Promise<void> | undefined;
  /** Whether the runner has returned before the end of a batch, which only its code can wait for. */
  #hasLeftBatch = false;
  #openWaits = 0;
  /** Calls that are not answered yet. */
  readonly #adding = new Set<Promise<number>>();
  /** Number of calls that have added parts. */
  #adds = 0;
  /** Number of those calls that are open or have failed. */
  #unstored = 0;
  /** The calls that the last finished wait has covered, and the failures that it has reported. */
  #waited = { adds: 0, failures: 0 };
  /** Ids of the shards 100, 200 and so on, from which results are listed. */
  readonly #cursors: string[] = [];
  /** Id of the part whose storing was confirmed last. */
  #newestId: string | undefined;

  constructor(owner: PartsOwner, calls: OwnerCalls) {
    this.#owner = owner;
    this.#calls = calls;
    this.#encoder = new PartEncoder(owner);
  }

  /** `addParts` of a runner. */
  addForRunner(parts: Iterable<NamedPart> | AsyncIterable<NamedPart>): Promise<number> {
    return this.add(parts, undefined, this.#checkStored());
  }

  /** @param ready no part is sent before it resolves */
  add(
    parts: Iterable<NamedPart> | AsyncIterable<NamedPart>,
    place?: PartPlace,
    ready?: Promise<void>,
  ): Promise<number> {
    this.#noteAdding();
    this.#adds++;
    this.#unstored++;
    const onStored = (name: string, id: string): void => {
      this.#newestId = id;
      const page = Number(name) / resultsPerPage;
      if (!this.#encoder.hasNames && Number.isInteger(page) && page > 0) this.#cursors[page - 1] = id;
    };
    const at = place ?? { waitNumber: this.#encoder.waitNumber, origin: namedOrigin };
    const send = async (): Promise<number> => {
      checkPartNames(parts);
      return sendAll(this.#calls, this.#owner, parts, (part) => this.#encoder.encode(part, at), onStored);
    };
    const adding: Promise<number> = (ready ? ready.then(send) : send())
      .then((count) => {
        this.#unstored--;
        return count;
      }, this.#owner.rethrow)
      .finally(() => this.#adding.delete(adding));
    this.#adding.add(adding);
    return adding;
  }

  #noteAdding(): void {
    if (!this.#hasAdded) this.#owner.onFirstAdd?.();
    this.#hasAdded = true;
  }

  #checkStored(): Promise<void> | undefined {
    return (this.#storedCheck ??= this.#owner.checkStoredParts?.());
  }

  get batches(): Batches {
    return (this.#batches ??= new Batches(this.#owner, this.#calls, this));
  }

  /** @param onJoined called for each part that was stored without a batch */
  async addToBatch(
    batch: string,
    parts: Iterable<NamedPart> | AsyncIterable<NamedPart>,
    window: PartWindow,
    onJoined: (id: string) => void,
  ): Promise<void> {
    this.#noteAdding();
    const place = {
      waitNumber: this.#encoder.waitNumber++,
      origin: originOfBatch(batch),
      maxParallel: window.maxParallel,
    };
    const partOf = (part: NamedPart): Part =>
      isGivenAsJob(part) ? this.#encoder.encodeJobPart(part, place) : this.#encoder.encode(part, place);
    checkPartNames(parts);
    await this.#checkStored();
    for await (const turn of window.turnsOf(parts))
      await sendAll(this.#calls, this.#owner, turn, partOf, (_name, id) => (this.#newestId = id), onJoined);
  }

  /** Waits without a slot for some of the parts. Code of the runner follows. */
  async waitWhile(isLive: () => Promise<boolean>): Promise<void> {
    this.needsNoSlot(!this.#owner.isAtMostOnce);
    this.#openWaits++;
    try {
      await this.#untilEnded(undefined, isLive);
    } finally {
      if (--this.#openWaits === 0) this.#owner.onWaited?.();
    }
    await requireStored(this.#calls, this.#owner, this.#newestId);
  }

  /** Whether a part is in a batch, so that only the runner decides what its failure means. */
  isInBatch({ instance_id: id, job }: Instance__Output): boolean {
    return batchOf(job?.parent) !== undefined || this.#batches?.joined.has(id) === true;
  }

  /** Adds parts of an earlier run before the runner begins. */
  async addCopies(parts: AsyncIterable<NamedPart>, place: PartPlace): Promise<void> {
    // The runner has not seen the failures of a wait between copies.
    this.#waited.failures = 0;
    await this.add(parts, place);
  }

  /** Counts the parts of earlier attempts as added by this one. */
  inherit(seenFailures = 0): void {
    this.#adds++;
    this.#waited.failures = seenFailures;
  }

  /** Number of failed parts that a wait has reported to the hook `after`. */
  get seenFailures(): number {
    return this.#waited.failures;
  }

  /** Whether all parts that the runner has added are stored. */
  get areStored(): boolean {
    return this.#unstored === 0 && !this.#hasLeftBatch;
  }

  /** Adds steps of a workflow. Returns the ids of their runs by name. */
  async addSteps(steps: readonly NewStep[]): Promise<ReadonlyMap<string, string>> {
    const { instanceId, fencingToken, period, trace } = this.#owner;
    const root = rootForJobs(this.#owner.root, this.#owner.limitKey);
    const ids = new Map<string, string>();
    const partOf = ({ job, repeats, repeatsParts }: NewStep): Part => {
      const parent = { instance_id: instanceId, fencing_token: fencingToken, step: true, ...(repeats && { repeats }) };
      const bytes = encodeJob({
        ...checkJob(job),
        repeats: repeatsParts,
        parent,
        root_run: root,
        ...(period && { data_period: period }),
        ...traceFields(trace),
      });
      return { name: job.task_id ?? '', bytes };
    };
    await sendAll(this.#calls, this.#owner, steps, partOf, (name, id) => ids.set(name, id));
    return ids;
  }

  /** Releases the slot of the run. */
  needsNoSlot(canHandOver = true): void {
    this.#owner.onWaiting(canHandOver);
  }

  /**
   * Waits until all parts have ended, also those that are still being added. Reports those outside of batches.
   *
   * @param isBeforeHook whether the hook `after` follows
   */
  async wait(hooks: WaitHooks = {}, isBeforeHook = false): Promise<EndedParts> {
    this.needsNoSlot();
    const adds = this.#adds;
    this.#openWaits++;
    try {
      await Promise.all(this.#adding);
      await this.#untilEnded(hooks.poll);
    } finally {
      if (--this.#openWaits === 0) this.#owner.onWaited?.();
    }
    const later = isBeforeHook ? await this.#beginHook() : new Set<string>();
    const counts: WaitHooks['counts'] =
      later.size > 0 ? (part) => !later.has(part.instance_id) && (hooks.counts?.(part) ?? true) : hooks.counts;
    let failures = 0;
    for await (const part of this.list(failedStates)) if (!this.isInBatch(part) && (counts?.(part) ?? true)) failures++;
    await requireStored(this.#calls, this.#owner, this.#newestId);
    await requireCurrent(this.#calls, this.#owner, isBeforeHook ? shardsWaitNumber : 0);
    // The later parts count as added since this wait.
    this.#waited = { adds: later.size > 0 ? adds - 1 : adds, failures };
    return { failed: failures, results: () => this.#results(counts) };
  }

  /** Numbers further parts as those of the hook `after`. Returns the ids of those that it has added in earlier attempts. */
  async #beginHook(): Promise<ReadonlySet<string>> {
    this.#encoder.waitNumber = shardsWaitNumber + 1;
    const ids = new Set<string>();
    if ((this.#owner.attempt ?? 1) > 1)
      for await (const { instance_id: id, job } of this.list([], { withJobs: true }))
        if ((job?.parent?.wait_number ?? 0) > shardsWaitNumber) ids.add(id);
    return ids;
  }

  /**
   * Waits for the tracker's report that no part is on a worker any more, or that one is cancelled. Only then does it
   * list the parts.
   */
  async #untilEnded(poll: WaitHooks['poll'], isLive = () => this.#hasAny(liveStates)): Promise<void> {
    const { clock } = this.#calls;
    const watch = new NewsWatch(this.#calls, this.#owner);
    try {
      for (const beganAt = clock.monotonic(); await isLive();) {
        const listedAt = clock.monotonic();
        await watch.next((await poll?.()) === true ? busyPauseMs : undefined);
        // With one slot each end is reported. The pause delays the last one by at most a twentieth of the elapsed time.
        const restMs = listedAt + Math.min(Math.max(20, (listedAt - beganAt) / 20), busyPauseMs) - clock.monotonic();
        if (restMs > 0) await clock.sleep(restMs, this.#owner.signal);
      }
    } finally {
      watch.close();
    }
  }

  /**
   * Waits for the parts that a runner added but did not wait for before it returned. Their failures fail the run.
   * Returns undefined if there are none.
   */
  finish(returned: unknown): Promise<unknown> | undefined {
    if (this.#batches?.open.size) {
      this.#hasLeftBatch = true;
      return Promise.all(this.#batches.open).then((ends) =>
        unlessFailed(
          returned,
          ends.reduce((sum, { failed }) => sum + failed, 0),
        ),
      );
    }
    if (this.#adding.size > 0) return Promise.all(this.#adding).then(() => this.finish(returned) ?? returned);
    const { adds, failures: seen } = this.#waited;
    if (this.#adds === adds || this.#owner.isPart) return undefined;
    return this.wait().then(({ failed }) => unlessFailed(returned, failed - seen));
  }

  #page(request: ListInstancesRequest): Promise<ListInstancesResponse__Output> {
    return this.#calls.call(this.#owner.signal, 'AdminService/ListInstances', request);
  }

  async #hasAny(states: InstanceState[]): Promise<boolean> {
    const { nodeGroup, instanceId: parent } = this.#owner;
    let token = '';
    do {
      const page = await this.#page({ node_group: nodeGroup, parent, states, page_size: 1, page_token: token });
      if (page.instances.length > 0) return true;
      token = page.next_page_token;
    } while (token !== '');
    return false;
  }

  async *#results(counts: WaitHooks['counts']): AsyncIterable<PartResult> {
    const { nodeGroup, instanceId: parent } = this.#owner;
    const request: ListInstancesRequest = { node_group: nodeGroup, parent, page_size: resultsPerPage };
    // Shards are listed by their index, whichever was stored first. Parts with other names come first.
    const [first] = (await this.#page({ ...request, page_size: 1 })).instances;
    request.by_arrival = this.#encoder.hasNames || !numberForm.test(first?.job?.task_id ?? '0');
    const read: ReadPage = async (token) => {
      const { instances, next_page_token: next } = await this.#page({ ...request, page_token: token });
      return {
        results: instances.filter((part) => !this.isInBatch(part) && (counts?.(part) ?? true)).map(toResult),
        next,
      };
    };
    // A part that does not count cannot mark the end of a page.
    const cursors = request.by_arrival || counts !== undefined ? [] : this.#cursors.filter(Boolean);
    for await (const part of oldestFirst(read, cursors)) {
      const place = { instance_id: part.instanceId, node_group: nodeGroup };
      const whole = part.succeeded && part.truncated && (await findInstance(this.#calls, this.#owner.signal, place));
      yield guardedResult(whole ? toResult(whole) : part);
    }
  }

  /** Cancels one part. With a message, only if it is not running. */
  async cancel(partId: string, message?: string, cause?: EndCause): Promise<void> {
    const { nodeGroup, signal } = this.#owner;
    await this.#calls
      .call(signal, 'JobService/CancelJob', {
        instance_id: partId,
        node_group: nodeGroup,
        ...(message !== undefined && { message, end_cause: cause ?? 'END_CAUSE_ORDINARY' }),
      })
      .catch(unlessNotFound);
  }

  /** Lists the parts in these states, or all. */
  async *list(
    states: InstanceState[],
    { withJobs = false, instanceId = this.#owner.instanceId, worker = '', pageSize = 1_000, byArrival = false } = {},
  ): AsyncIterable<Instance__Output> {
    const request: ListInstancesRequest = {
      node_group: this.#owner.nodeGroup,
      parent: instanceId,
      task_tracker: worker,
      states,
      page_size: pageSize,
      with_jobs: withJobs,
      ...(byArrival && { by_arrival: true }),
    };
    const ask = (token: string): Promise<ListInstancesResponse__Output> =>
      this.#page({ ...request, page_token: token });
    let asked: Promise<ListInstancesResponse__Output> | undefined = ask('');
    while (asked !== undefined) {
      const { instances, next_page_token: next }: ListInstancesResponse__Output = await asked;
      // Prefetch the next page while the caller works on this one.
      asked = next === '' ? undefined : ask(next);
      asked?.catch(() => undefined);
      yield* instances;
    }
  }
}

function unlessFailed(returned: unknown, failures: number): unknown {
  return failures <= 0 ? returned : Outcome.failed(`${failures} ${failures === 1 ? 'part' : 'parts'} did not succeed`);
}

function toResult({ instance_id: instanceId, job, state, message }: Instance__Output): PartResult {
  const succeeded = state === 'INSTANCE_STATE_SUCCEEDED';
  return { name: job?.task_id ?? '', instanceId, succeeded, result: message, truncated: isTruncated(message) };
}
