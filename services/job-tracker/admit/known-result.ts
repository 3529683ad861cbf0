import { isDeepStrictEqual } from 'node:util';
import { LRUCache } from 'lru-cache';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { decodeJob, readGivenFields } from '../../../shared/grpc/job-codec.js';
import { partIdOf } from '../queue/part-id.js';
import { partPages } from '../queue/part-pages.js';
import type { InstanceRow, StatusStore } from '../queue/status-store.js';

/** What a runner sees of a part. */
const content = [
  ...(['type', 'payload', 'content_type', 'ext_params', 'shard'] as const),
  ...(['script', 'web_call', 'grpc_call'] as const),
  ...(['workflow', 'sharding', 'inputs'] as const),
] as const;

/** The reads that known results need. */
export type KnownResultStore = Pick<StatusStore, 'findInstance' | 'listByIds' | 'findJobs'>;

/** A run that others repeat. */
interface EarlierRun {
  /** Ids of its parts that have added parts. Undefined until they are needed. */
  adders: Promise<ReadonlySet<string>> | undefined;
  /** Settles after the newest answer. */
  answered: Promise<unknown>;
}

/** Finds the results that parts had in the run that their run repeats. */
export class KnownResults {
  readonly #store: KnownResultStore;
  readonly #runs = new LRUCache<string, EarlierRun>({ max: 100 });

  constructor(store: KnownResultStore) {
    this.#store = store;
  }

  /**
   * Undefined if the part did not succeed there, had other content, or added parts, which only it can add again: then it
   * runs. The answers for one run come in the order of the calls, so that its parts are stored in that order.
   */
  of(job: Job__Output): Promise<string | undefined> {
    const runId = job.parent?.repeats ?? '';
    const run = this.#runs.get(runId) ?? { adders: undefined, answered: Promise.resolve() };
    this.#runs.set(runId, run);
    const found = this.#find(job, runId, run);
    const answer = Promise.allSettled([run.answered, found]).then(() => found);
    run.answered = answer.catch(() => undefined);
    return answer;
  }

  async #find(job: Job__Output, runId: string, run: EarlierRun): Promise<string | undefined> {
    const earlier = await this.#store.findInstance({ id: partIdOf(runId, job.task_id) });
    if (earlier?.state !== 'SUCCEEDED') return undefined;
    const stored = decodeJob(earlier.job ?? Buffer.alloc(0));
    if (!content.every((field) => isDeepStrictEqual(stored[field], job[field]))) return undefined;
    // The parts that a step adds are its own, and have ended before it.
    if (job.parent?.step === true) return earlier.message;
    run.adders ??= this.#addersOf({ id: runId, nodeGroup: earlier.nodeGroup }).catch((error: unknown) => {
      run.adders = undefined;
      throw error;
    });
    return (await run.adders).has(earlier.id) ? undefined : earlier.message;
  }

  async #addersOf(run: Pick<InstanceRow, 'id' | 'nodeGroup'>): Promise<ReadonlySet<string>> {
    const adders = new Set<string>();
    for await (const rows of partPages(this.#store, run))
      for (let ids = rows.map(({ id }) => id); ids.length > 0;) {
        const jobs = await this.#store.findJobs(ids);
        for (const job of jobs) adders.add(readGivenFields(job).parent?.added_by ?? '');
        ids = ids.slice(jobs.length);
      }
    return adders;
  }
}
