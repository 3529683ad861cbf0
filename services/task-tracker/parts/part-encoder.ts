import { LtsError } from '../../../shared/errors/lts-error.js';
import { decodeJob, encodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import { checkPartJob } from '../../../shared/job/check-job.js';
import { inNamespace, namespaceOf } from '../../../shared/namespace/names.js';
import { traceFields } from '../../../shared/trace/trace-context.js';
import { contentHashOf } from '../../../shared/workflow/part-content.js';
import { unnamedOrigin } from '../../../shared/workflow/batches.js';
import { rootForJobs, rootForPlainParts } from '../../../shared/workflow/passed-root.js';
import { partStepName, proxyOf } from '../../../shared/workflow/step-elsewhere.js';
import { DoNotRetry } from '../run/outcome.js';
import type { JobPart, PartInput } from '../run/runner.js';
import { keysOfSteps, withoutKeys } from '../workflow/step-job.js';
import { checkedJobOf, isElsewhere, isGivenAsJob } from './job-part.js';
import type { PartsOwner } from './parts-owner.js';
import type { Part } from './send-parts.js';
import { checkPartName } from '../../../shared/job/names/name-rule.js';

/** The position of a part in its runner: `wait_number` and `origin` of its parent. */
export interface PartPlace {
  waitNumber: number;
  origin: string;
}

/** Checks, numbers and encodes the parts of one attempt. */
export class PartEncoder {
  /** Number of parts before the next one, from which that gets its name if it has none. */
  count = 0;
  /** Number of the next wait that code of the runner follows. */
  waitNumber = 1;
  /** Whether a part has a user-defined name, which says nothing about its order. */
  hasNames = false;
  /** Name of the first part that got a number for lack of a name. */
  firstNumbered: string | undefined;
  readonly #owner: PartsOwner;
  readonly #warnedFields = new Set<string>();
  /** Encoded fields that make a job a part, for these numbers. Appending them is the fastest way to set them. */
  #parent: (PartPlace & { occurrence: number; isJob: boolean; bytes: Buffer }) | undefined;
  /** In a retry, the number of unnamed parts with each content. */
  readonly #occurrences = new Map<string, number>();

  constructor(owner: PartsOwner) {
    this.#owner = owner;
  }

  encode(
    { name, limit_key: key, node_group: group, ...part }: PartInput & { limit_key?: string; node_group?: string },
    isDurable: boolean,
    place?: PartPlace,
  ): Part {
    const { nodeGroup, taskId, isPart, repeats } = this.#owner;
    if (isGivenAsJob(part))
      throw new DoNotRetry(`part ${name} is a job of its own, which addParts cannot add; give it to runParts`);
    // `step()` of a job type also makes parts.
    if (key)
      this.#warnOnce(
        'limit_key',
        `the limit_key ${key} does not apply to this part; make it with type.part(name, payload), or give it as_job: true`,
      );
    if (group && inNamespace(namespaceOf(nodeGroup), group) !== nodeGroup)
      this.#warnOnce(
        'node_group',
        `the node_group ${group} does not apply to this part, which runs in ${nodeGroup}; make it with type.part(name, payload), or give it as_job: true`,
      );
    this.#warnOfWorkerLoss(part);
    // The numbers begin at 1 in each attempt, so the part would silently count as one that is added already.
    if (name === undefined && this.#owner.isResumed)
      throw new LtsError(
        'INVALID_ARGUMENT',
        'a part has no name; a run that resumes from a checkpoint must name its parts',
      );
    // A retry could not take over such parts, and would have to repeat all steps.
    if (isDurable && (name === undefined || this.#owner.isPart))
      throw new DoNotRetry('a durable run must name its parts, and cannot add any if it is a shard or part itself');
    this.count++;
    this.hasNames ||= name !== undefined && !('shard' in part);
    const unique = name ?? (isPart ? `${taskId}.${this.count}` : String(this.count));
    if (name === undefined) this.firstNumbered ??= unique;
    const bytes = encodeJob(checkPartJob({ ...part, task_id: unique, node_group: nodeGroup }));
    const occurrence = name === undefined && repeats !== '' ? this.#countContent(bytes) : 0;
    const at = isPart && name === undefined ? { waitNumber: this.waitNumber, origin: unnamedOrigin } : place;
    return { name: unique, bytes: Buffer.concat([bytes, this.#parentFields(occurrence, at)]) };
  }

  /** Encodes a part of a batch that is a job of its own. */
  encodeJobPart(part: JobPart, place: PartPlace): Part {
    const { name } = part;
    const { nodeGroup, limitKey, root } = this.#owner;
    this.#warnOfWorkerLoss(part);
    let job = checkedJobOf(part, nodeGroup);
    const lostKey = (limitKey || root.under_key) && (job.limit_key || keysOfSteps(job)[0]);
    if (lostKey) {
      const around = limitKey ? `this run has the key ${limitKey}` : 'a parent of this run has a key';
      this.#warnOnce(
        'limit_key',
        `the limits of the key ${lostKey} do not apply to part ${name} and similar parts, because ${around}; limit them with max_parallel of runParts`,
      );
      job = withoutKeys(job);
    }
    this.count++;
    this.hasNames = true;
    const stored = isElsewhere(part, nodeGroup) ? proxyOf(partStepName, job) : job;
    const bytes = encodeJob({ ...stored, task_id: name, node_group: nodeGroup });
    return { name, bytes: Buffer.concat([bytes, this.#parentFields(0, place, true)]) };
  }

  #warnOfWorkerLoss(part: Pick<PartInput, 'on_worker_loss'>): void {
    if (this.#owner.isAtMostOnce && !part.on_worker_loss)
      this.#warnOnce(
        'on_worker_loss',
        'on_worker_loss FAIL of a run does not apply to its parts; give each part FAIL or REQUEUE',
      );
  }

  #warnOnce(field: string, text: string): void {
    if (!this.#warnedFields.has(field)) this.#owner.warn(text);
    this.#warnedFields.add(field);
  }

  #countContent(job: Buffer): number {
    const content = contentHashOf(decodeJob(job));
    const count = (this.#occurrences.get(content) ?? 0) + 1;
    this.#occurrences.set(content, count);
    return count;
  }

  #parentFields(occurrence: number, place: PartPlace | undefined, isJob = false): Buffer {
    const { instanceId, fencingToken, repeats, period, trace } = this.#owner;
    const waitNumber = place?.waitNumber ?? this.waitNumber;
    const origin = place?.origin ?? '';
    const last = this.#parent;
    const isSamePlace = last?.waitNumber === waitNumber && last.origin === origin;
    if (isSamePlace && last.occurrence === occurrence && last.isJob === isJob) return last.bytes;
    const root = isJob ? rootForJobs(this.#owner.root, this.#owner.limitKey) : rootForPlainParts(this.#owner.root);
    const parent = { instance_id: instanceId, fencing_token: fencingToken, occurrence, wait_number: waitNumber };
    const bytes = Buffer.concat([
      encodeJob({ root_run: root, ...(period && { data_period: period }), ...traceFields(trace) }),
      encodeJob({
        parent: { ...parent, ...(repeats && { repeats }), ...(origin && { origin }), ...(isJob && { step: true }) },
      }),
    ]);
    this.#parent = { occurrence, isJob, waitNumber, origin, bytes };
    return bytes;
  }
}

/** Checks the names in an array before any part is sent, so that an invalid one starts no work. */
export function checkPartNames(parts: Iterable<PartInput> | AsyncIterable<PartInput>): void {
  if (Array.isArray(parts)) for (const part of parts as PartInput[]) if (part?.name) checkPartName(part.name);
}
