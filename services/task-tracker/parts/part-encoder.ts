import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkPartJob } from '../../../shared/job/check-job.ts';
import { inNamespace, namespaceOf } from '../../../shared/namespace/names.ts';
import { traceFields } from '../../../shared/trace/trace-context.ts';
import { rootForJobs, rootForPlainParts } from '../../../shared/workflow/passed-root.ts';
import { partStepName, proxyOf } from '../../../shared/workflow/step-elsewhere.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { JobPart, NamedPart } from '../run/runner.ts';
import { checkedJobOf, isElsewhere, isGivenAsJob } from './job-part.ts';
import type { PartsOwner } from './parts-owner.ts';
import type { Part } from './send-parts.ts';
import { checkPartName } from '../../../shared/job/names/name-rule.ts';

/** The position of a part in its runner: `wait_number` and `origin` of its parent. */
export interface PartPlace {
  waitNumber: number;
  origin: string;
  /** The limit of its batch. 0 means none. */
  maxParallel?: number;
}

/** Checks and encodes the parts of one attempt. */
export class PartEncoder {
  /** Number of the next wait that code of the runner follows. */
  waitNumber = 1;
  /** Whether any part is no shard, so that its name says nothing about its order. */
  hasNames = false;
  readonly #owner: PartsOwner;
  readonly #warnedFields = new Set<string>();
  /** Encoded fields that make a job a part, for these numbers. Appending them is the fastest way to set them. */
  #parent: (PartPlace & { isJob: boolean; bytes: Buffer }) | undefined;

  constructor(owner: PartsOwner) {
    this.#owner = owner;
  }

  encode(
    { name, limit_key: key, node_group: group, ...part }: NamedPart & { limit_key?: string; node_group?: string },
    place: PartPlace,
  ): Part {
    const { nodeGroup } = this.#owner;
    requireName(name);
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
    this.hasNames ||= !('shard' in part);
    const bytes = encodeJob(checkPartJob({ ...part, task_id: name, node_group: nodeGroup }));
    return { name, bytes: Buffer.concat([bytes, this.#parentFields(place)]) };
  }

  /** Encodes a part of a batch that is a job of its own. */
  encodeJobPart(part: JobPart, place: PartPlace): Part {
    const { name } = part;
    requireName(name);
    const { nodeGroup } = this.#owner;
    const job = checkedJobOf(part, nodeGroup);
    this.hasNames = true;
    const stored = isElsewhere(part, nodeGroup) ? proxyOf(partStepName, job) : job;
    const bytes = encodeJob({ ...stored, task_id: name, node_group: nodeGroup });
    return { name, bytes: Buffer.concat([bytes, this.#parentFields(place, true)]) };
  }

  #warnOnce(field: string, text: string): void {
    if (!this.#warnedFields.has(field)) this.#owner.warn(text);
    this.#warnedFields.add(field);
  }

  #parentFields({ waitNumber, origin, maxParallel = 0 }: PartPlace, isJob = false): Buffer {
    const { instanceId, fencingToken, repeats, period, trace } = this.#owner;
    const last = this.#parent;
    const isSamePlace = last?.waitNumber === waitNumber && last.origin === origin && last.maxParallel === maxParallel;
    if (isSamePlace && last.isJob === isJob) return last.bytes;
    const root = isJob ? rootForJobs(this.#owner.root, this.#owner.limitKey) : rootForPlainParts(this.#owner.root);
    const parent = {
      instance_id: instanceId,
      fencing_token: fencingToken,
      wait_number: waitNumber,
      ...(maxParallel > 0 && { max_parallel: maxParallel }),
    };
    const bytes = Buffer.concat([
      encodeJob({ root_run: root, ...(period && { data_period: period }), ...traceFields(trace) }),
      encodeJob({
        parent: { ...parent, ...(repeats && { repeats }), ...(origin && { origin }), ...(isJob && { step: true }) },
      }),
    ]);
    this.#parent = { isJob, waitNumber, origin, maxParallel, bytes };
    return bytes;
  }
}

/** Checks the names in an array before any part is sent, so that an invalid one starts no work. */
export function checkPartNames(parts: Iterable<NamedPart> | AsyncIterable<NamedPart>): void {
  if (!Array.isArray(parts)) return;
  for (const part of parts as NamedPart[]) {
    requireName(part?.name);
    checkPartName(part.name);
  }
}

function requireName(name: string | undefined): void {
  if (name === undefined) throw new DoNotRetry('a part has no name; build one from your own ids');
}
