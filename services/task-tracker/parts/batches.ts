/* `runParts`. The JobTracker knows the parts of each batch, so the worker only gives parts, waits and reads. */
import { guardedResult } from './guarded-result.ts';
import type { BatchResult__Output } from '../../../shared/grpc/generated/lts/v1/BatchResult.ts';
import type { ReadBatchRequest } from '../../../shared/grpc/generated/lts/v1/ReadBatchRequest.ts';
import type { ReadBatchResponse__Output } from '../../../shared/grpc/generated/lts/v1/ReadBatchResponse.ts';
import { message, whole } from '../../../shared/job/field-checks.ts';
import { InvalidName, nameCheck } from '../../../shared/job/names/name-rule.ts';
import { maxParallelParts } from '../../../shared/workflow/batches.ts';
import { failForDeletedRun } from '../run/noted-cause.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { BatchOptions, EndedParts, PartResult, RunnerContext } from '../run/runner.ts';
import type { OwnerCalls } from './owner-calls.ts';
import { PartWindow } from './part-window.ts';
import type { PartsOwner } from './parts-owner.ts';
import type { RunParts } from './run-parts.ts';

type Page = Promise<ReadBatchResponse__Output>;
type GivenParts = Parameters<RunnerContext['runParts']>[1];

const optionsCheck = message({ max_parallel: whole(1, maxParallelParts, '') });

/** The batches of one attempt. */
export class Batches {
  /** The calls of `run` that have not ended. */
  readonly open = new Set<Promise<EndedParts>>();
  /** Ids of the given parts that `addParts` had stored. */
  readonly joined = new Set<string>();
  readonly #joinedCounts = new Map<string, number>();
  readonly #owner: PartsOwner;
  readonly #calls: OwnerCalls;
  readonly #parts: RunParts;
  /** The window of the last call with each name. */
  readonly #windows = new Map<string, PartWindow>();

  constructor(owner: PartsOwner, calls: OwnerCalls, parts: RunParts) {
    [this.#owner, this.#calls, this.#parts] = [owner, calls, parts];
  }

  run(name: string, parts: GivenParts, options?: BatchOptions, unread = this.#parts.unread): Promise<EndedParts> {
    const ended: Promise<EndedParts> = this.give(name, parts, options)
      .then(async (invalid) => {
        const result = await this.wait(name);
        if (invalid) throw invalid;
        return unread.watch(name, result);
      })
      .catch(this.#owner.rethrow)
      .finally(() => this.open.delete(ended));
    this.open.add(ended);
    return ended;
  }

  /**
   * Resolves with the error for a part with an invalid name. Throw it only after the parts before that one have ended.
   *
   * @param onFull called whenever further parts must wait for the end of others
   */
  async give(
    name: string,
    parts: GivenParts,
    options?: BatchOptions,
    onFull?: () => void,
  ): Promise<InvalidName | undefined> {
    nameCheck(name, 'the name of a batch');
    const { max_parallel: maxParallel = 0 } = optionsCheck(options ?? {}, 'options') as BatchOptions;
    if (this.#owner.isPart)
      throw new DoNotRetry(
        'a part or shard cannot wait for parts; make the part with type.part(name, payload) or as_job: true, or let it return addParts(…)',
      );
    const size = Array.isArray(parts) ? parts.length : 0;
    const window = new PartWindow(maxParallel, {
      nodeGroup: this.#owner.nodeGroup,
      waitForRoom: (limit) => this.#waitForRoom(name, { max_parallel: limit, has_more: true, size }, onFull),
    });
    this.#windows.set(name, window);
    try {
      await this.#parts.addToBatch(name, parts, window, (id) => {
        if (!this.joined.has(id)) this.#joinedCounts.set(name, (this.#joinedCounts.get(name) ?? 0) + 1);
        this.joined.add(id);
      });
      return undefined;
    } catch (error) {
      if (error instanceof InvalidName) return error;
      throw error;
    }
  }

  async #waitForRoom(name: string, request: ReadBatchRequest, onFull?: () => void): Promise<number> {
    let { room } = await this.#read(name, request);
    if (room > 0) return room;
    onFull?.();
    await this.#parts.waitWhile(async () => {
      ({ room } = await this.#read(name, request));
      return room === 0;
    });
    return room;
  }

  /** @param hold is put around each read of results */
  async wait(name: string, hold: (page: Page) => Page = (page) => page): Promise<EndedParts> {
    let end!: ReadBatchResponse__Output;
    const request = { max_parallel: this.#windows.get(name)?.maxParallel ?? 0 };
    await this.#parts.waitWhile(async () => !(end = await this.#read(name, request)).ended);
    return { failed: end.failed, results: () => this.#results(name, end.next_page_token, hold) };
  }

  async *#results(name: string, token: string, hold: (page: Page) => Page): AsyncIterable<PartResult> {
    for (let page: Page | undefined = this.#read(name, { page_token: token }); page;) {
      const { results, next_page_token: next }: ReadBatchResponse__Output = await hold(page).catch(this.#owner.rethrow);
      page = next === '' ? undefined : this.#read(name, { page_token: next });
      page?.catch(() => undefined);
      yield* results.map(toResult);
    }
  }

  async #read(batch: string, more: ReadBatchRequest = {}): Page {
    const { signal, instanceId: instance_id, nodeGroup: node_group, fencingToken: fencing_token } = this.#owner;
    const joined = this.#joinedCounts.get(batch) ?? 0;
    const request = { instance_id, node_group, fencing_token, batch, joined, ...more };
    const reply = await this.#calls.call(signal, 'JobService/ReadBatch', request);
    return reply.refusal ? failForDeletedRun(signal) : reply;
  }
}

function toResult({ name, instance_id: instanceId, succeeded, result, truncated }: BatchResult__Output): PartResult {
  return guardedResult({ name, instanceId, succeeded, result, truncated });
}
