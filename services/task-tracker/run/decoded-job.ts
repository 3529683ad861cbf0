import { readGivenFields, withGivenFields } from '../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { isSchedule } from '../../../shared/job/check-schedule.ts';
import { readText } from '../../../shared/text/read-text.ts';
import type { RunnerJob, Shard } from './runner.ts';

/** The single shard of a job without sharding. */
const singleShard: Shard = { index: 0, count: 1, parameter: '' };

/** A protobuf Job, presented with the library's field names. */
export class DecodedJob implements RunnerJob {
  readonly #job: Job__Output;

  /** Decodes the job. Throws if the bytes are not a valid one. */
  constructor(bytes: Uint8Array) {
    const job = readGivenFields(bytes);
    this.#job = job.workflow ? withGivenFields(job) : job;
  }

  get taskId(): string {
    return this.#job.task_id;
  }

  get nodeGroup(): string {
    return this.#job.node_group;
  }

  get type(): string {
    return this.#job.type;
  }

  get payload(): Buffer {
    return this.#job.payload;
  }

  get contentType(): string {
    return this.#job.content_type;
  }

  get extParams(): Readonly<Record<string, string>> {
    return this.#job.ext_params;
  }

  get priority(): number {
    return this.#job.priority ?? 100;
  }

  get maxRetryTimes(): number {
    return this.#job.max_retry_times ?? 0;
  }

  get executionTimeoutMs(): number {
    return this.#job.execution_timeout ?? 0;
  }

  get limitKey(): string | undefined {
    return this.#job.limit_key || undefined;
  }

  get submitNodeGroup(): string {
    return this.#job.submit_node_group;
  }

  get script(): RunnerJob['script'] {
    return this.#job.script;
  }

  get webCall(): RunnerJob['webCall'] {
    return this.#job.web_call;
  }

  get grpcCall(): RunnerJob['grpcCall'] {
    return this.#job.grpc_call;
  }

  get secrets(): readonly string[] {
    return this.#job.secrets;
  }

  get stream(): RunnerJob['stream'] {
    return this.#job.stream;
  }

  get resources(): RunnerJob['resources'] {
    return this.#job.placement?.resources;
  }

  get scheduled(): boolean {
    return isSchedule(this.#job);
  }

  get isPart(): boolean {
    // A step owns the parts that it adds, so it does not count as a part.
    return this.#job.parent !== null && this.#job.parent !== undefined && !this.#job.parent.step;
  }

  get shard(): Shard {
    const { index, count, parameter } = this.#job.shard ?? singleShard;
    return { index, count, parameter };
  }

  /** Id of an earlier run whose succeeded parts do not run again. Empty if there is none. */
  get repeats(): string {
    return (this.isPart && this.#job.parent?.repeats) || this.#job.repeats;
  }

  /** The result that this part had in the run that its run repeats. */
  get knownResult(): string | undefined {
    return this.#job.known_result;
  }

  get inputs(): Readonly<Record<string, string>> {
    return this.#job.inputs;
  }

  /** All fields, for runners of the worker itself. */
  get fields(): Job__Output {
    return this.#job;
  }

  /** The fields of the job, if it must be split into shards. */
  get toShard(): Job__Output | undefined {
    return this.#job.sharding ? this.#job : undefined;
  }

  text(): string {
    return this.payload.toString('utf8');
  }

  json<T = unknown>(): T {
    return (this.payload.length === 0 ? undefined : JSON.parse(readText(this.payload))) as T;
  }
}
