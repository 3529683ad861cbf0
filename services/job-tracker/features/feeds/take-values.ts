/*
 * The way of a value: the worker numbers the values of an attempt, and sends a batch only after the answer to the one
 * before. The owner stores each batch as one row of the log's table, and answers after that. After a failover the worker
 * sends its last batch again. Readers go by attempt and number, so they skip what is stored twice.
 */
import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import { bytesAfter, type FeedValue, maxFeedsPerCall } from '../../../../shared/feed/feed-limits.ts';
import type { EmitAnswer } from '../../../../shared/grpc/generated/lts/v1/EmitAnswer.ts';
import type { EmitBatch__Output } from '../../../../shared/grpc/generated/lts/v1/EmitBatch.ts';
import type { EmitRequest__Output } from '../../../../shared/grpc/generated/lts/v1/EmitRequest.ts';
import type { EmitResponse } from '../../../../shared/grpc/generated/lts/v1/EmitResponse.ts';
import { isId } from '../../../../shared/ids.ts';
import { refuse, whole } from '../../../../shared/job/field-checks.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { Execution, OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { AttemptEnd } from '../../store/transitions.ts';
import { rowOf } from './feed-pages.ts';
import type { FeedTails, StoredBatch } from './feed-tails.ts';
import { withdrawalOf, type WithdrawalStore } from './withdrawn-steps.ts';

export interface FeedIntakeDeps {
  store: Pick<QueueStore, 'appendLogs'> & WithdrawalStore;
  ownership: Pick<Ownership, 'require'>;
  groups: Pick<OwnedGroups, 'executions' | 'isOf'>;
  feedTails: FeedTails;
  clock: Clock;
  log: Logger;
}

const maxValuesPerCall = 20_000;
/** Maximum number of values, and of their characters, that are being stored. */
const maxInFlight = { values: 200_000, chars: 32 * 1024 * 1024 };
const maxStepLength = 1_024;

/** The batches of one group that wait for their write. */
type Gathered = PromiseWithResolvers<void> & { batches: StoredBatch[] };

/** Answers Emit. It writes through the background queue, so that values never delay a transition. */
export class FeedIntake {
  readonly #deps: FeedIntakeDeps;
  readonly #gathered = new Map<string, Gathered>();
  readonly #inFlight = { values: 0, chars: 0 };
  #isWriting = false;

  constructor(deps: FeedIntakeDeps) {
    this.#deps = deps;
  }

  async take({ node_group: group, batches }: EmitRequest__Output): Promise<EmitResponse> {
    groupCheck(group, 'node_group');
    if (batches.length > maxFeedsPerCall) refuse('batches', batches, 'send at most 1,000 in one call');
    const values = batches.flatMap((batch) => batch.values);
    if (values.length > maxValuesPerCall) refuse('values', values, 'send at most 20,000 in one call');
    this.#deps.ownership.require(group);
    if (this.#inFlight.values > maxInFlight.values || this.#inFlight.chars > maxInFlight.chars)
      throw new LtsError('TOO_MANY_CALLS', 'values come faster than the store writes them; call again');
    const chars = values.reduce((sum, { json, step }) => sum + json.length + step.length, 0);
    this.#inFlight.values += values.length;
    this.#inFlight.chars += chars;
    try {
      return { answers: await this.#store(group, batches) };
    } finally {
      this.#inFlight.values -= values.length;
      this.#inFlight.chars -= chars;
    }
  }

  /** See `CoreCallbacks.withdrawValues`. */
  withdraw(execution: Execution, end: AttemptEnd): Promise<void> | undefined {
    const { store, groups, feedTails, log } = this.#deps;
    const { stored, bytes } = feedTails.usageOf(execution);
    // A former owner may have stored all values of a lost attempt.
    const isUnknown = end.outcome === 'LOST' && !groups.isOf(execution.partition, execution.fence);
    if (stored === 0 && !isUnknown) return undefined;
    return withdrawalOf(store, execution, end)
      .then((batch) => batch.values[0] && this.#append(execution.nodeGroup, [{ execution, batch, bytes }]))
      .catch((error: unknown) => log.warn('store.failed', { operation: 'marks of a feed', error }));
  }

  async #store(group: string, batches: readonly EmitBatch__Output[]): Promise<EmitAnswer[]> {
    const [accepted, answers]: [StoredBatch[], EmitAnswer[]] = [[], []];
    for (const batch of batches) {
      try {
        accepted.push(await this.#check(group, batch));
        answers.push({});
      } catch (error) {
        const { reason, message } = toLtsError(error);
        if (reason !== 'ATTEMPT_OVER' && reason !== 'INVALID_ARGUMENT') throw error;
        answers.push({ reason, message });
      }
    }
    if (accepted.length > 0) await this.#append(group, accepted);
    return answers;
  }

  #append(group: string, batches: readonly StoredBatch[]): Promise<void> {
    const gathered = this.#gathered.getOrInsert(group, { ...Promise.withResolvers<void>(), batches: [] });
    gathered.batches.push(...batches);
    if (!this.#isWriting) void this.#writeAll();
    return gathered.promise;
  }

  async #check(group: string, given: EmitBatch__Output): Promise<StoredBatch> {
    const { ownership, groups, feedTails, store } = this.#deps;
    const { instance_id: id, fencing_token: fence, first_number: first, values } = given;
    if (!isId(id)) refuse('instance_id', id, 'use that of the task');
    whole(1, Number.MAX_SAFE_INTEGER, ', that of the task')(fence, 'fencing_token');
    whole(1, 2 ** 28, '')(first, 'first_number');
    if (values.length === 0) refuse('values', values, 'send at least one');
    ownership.require(group, fence);
    const execution = groups.executions.get(id);
    if (execution?.fence !== fence || execution.nodeGroup !== group)
      throw new LtsError('ATTEMPT_OVER', `cannot emit: the attempt is not the current one of run ${id} in ${group}`);
    const [{ attempt }, usage] = [execution, { ...feedTails.usageOf(execution) }];
    for (const [i, value] of values.entries()) {
      const bytes = bytesAfter(first + i > usage.stored ? usage.bytes : 0, value);
      if (first + i > usage.stored) usage.bytes = bytes;
      checkValue(value);
    }
    // A former owner may have stored the values before these.
    if (
      first > usage.stored + 1 &&
      (await store.status.listFeed(id, attempt, first - 2, 1)).rows[0]?.attempt !== attempt
    )
      refuse('first_number', first, `the store lacks value ${first - 1} of the attempt; number them without gaps`);
    return { execution, batch: { attempt, first, values }, bytes: usage.bytes };
  }

  /** Values never wait for a timer. They gather only while the writes before them are under way. */
  async #writeAll(): Promise<void> {
    this.#isWriting = true;
    while (this.#gathered.size > 0) {
      const turn = [...this.#gathered];
      this.#gathered.clear();
      await Promise.all(turn.map((each) => this.#write(...each)));
    }
    this.#isWriting = false;
  }

  async #write(group: string, { batches, resolve, reject }: Gathered): Promise<void> {
    const { store, feedTails, clock, log } = this.#deps;
    try {
      const rows = batches.map(({ execution, batch }) => rowOf(execution.id, batch, clock.now()));
      await store.appendLogs(group, rows);
      for (const { execution } of batches) execution.loggedAt = clock.monotonic();
      feedTails.add(batches);
      resolve();
    } catch (error) {
      log.warn('store.failed', { operation: 'appendLogs', error });
      reject(new LtsError('STORE_FAILED', 'the store did not take the values; call again'));
    }
  }
}

function checkValue({ json, step, begins }: FeedValue): void {
  if (step.length > maxStepLength) refuse('step', step, 'use the name of the step');
  if (json === '' && begins) return;
  try {
    JSON.parse(json);
  } catch {
    throw new LtsError('INVALID_ARGUMENT', 'a value is no JSON; a text needs its quotes');
  }
}
