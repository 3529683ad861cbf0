import { isDeepStrictEqual } from 'node:util';
import { LRUCache } from 'lru-cache';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { decodeJob, readGivenFields } from '../../../shared/grpc/codecs/job-codec.js';
import { fieldsWhere } from '../../../shared/job/job-fields.js';
import { maxRepeats } from '../../../shared/job/repeats.js';
import { partIdOf } from '../store/part-id.js';
import { partPages } from '../queue/part-pages.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';

const contentFields = fieldsWhere(({ kind }) => kind === 'content');

export type KnownResultStore = WithStatus<'findInstance' | 'listByIds' | 'findJobs'>;

/** A run that others repeat. Its members are undefined until they are needed. */
interface EarlierRun {
  /** Id of the run that it repeats in turn, or empty. */
  repeats?: Promise<string>;
  /** Ids of its parts that have added parts. */
  adders?: Promise<ReadonlySet<string>>;
  /** Promise of the newest answer. */
  answered?: Promise<unknown>;
}

/** Finds the result that a part had in an earlier run which its run repeats. */
export class KnownResults {
  readonly #store: KnownResultStore;
  readonly #runs = new LRUCache<string, EarlierRun>({ max: 10 * maxRepeats });

  constructor(store: KnownResultStore) {
    this.#store = store;
  }

  /**
   * Returns undefined if the part must run: it did not succeed there, had other content, or added parts, which only it
   * can add again. The answers for one run come in the order of the calls, so that its parts are stored in that order.
   */
  of(job: Job__Output): Promise<string | undefined> {
    const runId = job.parent?.repeats ?? '';
    const run = this.#run(runId);
    const found = this.#find(job, runId, 1);
    const answer = Promise.allSettled([run.answered, found]).then(() => found);
    // A failed read is not cached.
    run.answered = answer.catch(() => this.#runs.clear());
    return answer;
  }

  invalidate(): void {
    this.#runs.clear();
  }

  #run(runId: string): EarlierRun {
    const run = this.#runs.get(runId) ?? {};
    this.#runs.set(runId, run);
    return run;
  }

  async #find(job: Job__Output, runId: string, depth: number): Promise<string | undefined> {
    const run = this.#run(runId);
    // The worker of a workflow names the run that has the result, and the parts that a step adds are its own.
    const isStep = job.parent?.step === true;
    const earlier = await this.#store.status.findInstance({ id: partIdOf(runId, job.task_id) });
    if (earlier !== undefined && earlier.nodeGroup !== job.node_group) return undefined;
    const stored = decodeJob(earlier?.job ?? Buffer.alloc(0));
    if (earlier?.state !== 'SUCCEEDED') {
      const hasRun = earlier !== undefined && earlier.attempts > 0 && stored.known_result === undefined;
      if (hasRun || isStep || depth === maxRepeats) return undefined;
      const before = await (run.repeats ??= this.#repeatedBy(runId));
      return before === '' ? undefined : this.#find(job, before, depth + 1);
    }
    if (!contentFields.every((field) => isDeepStrictEqual(stored[field], job[field]))) return undefined;
    if (isStep) return earlier.message;
    const adders = await (run.adders ??= this.#addersOf({ id: runId, nodeGroup: earlier.nodeGroup }));
    return adders.has(earlier.id) ? undefined : earlier.message;
  }

  async #repeatedBy(id: string): Promise<string> {
    return readGivenFields((await this.#store.status.findInstance({ id }))?.job ?? Buffer.alloc(0)).repeats;
  }

  async #addersOf(run: Pick<InstanceRow, 'id' | 'nodeGroup'>): Promise<ReadonlySet<string>> {
    const adders = new Set<string>();
    for await (const rows of partPages(this.#store, run))
      for (let ids = rows.map(({ id }) => id); ids.length > 0;) {
        const jobs = await this.#store.status.findJobs(ids);
        for (const job of jobs) adders.add(readGivenFields(job).parent?.added_by ?? '');
        ids = ids.slice(jobs.length);
      }
    return adders;
  }
}
