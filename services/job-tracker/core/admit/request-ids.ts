/*
 * Answers a job whose request id is stored with the first submission, and passes the others on to the admission. The same
 * look-up gives jobs the ids under which their tasks are stored (`hashed-tasks.ts`).
 *
 * Order: a batch with request ids waits for one read. Later batches of its groups wait behind it, so jobs keep their
 * order. It also waits for the replies to earlier batches with one of its request ids or tasks, so that the read finds those.
 *
 * Failure: the read is no fence. If another owner stores the request id after it, the store refuses the job
 * (store/request-store.ts), and a second read gives the answer.
 */
import { LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { hasRequestId } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { SubmitResult } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import { readJob } from '../../../../shared/job/read-job.ts';
import type { Ownership } from '../ownership/ownership.ts';
import type { InstanceState } from '../../store/instance-state.ts';
import type { RequestRow } from '../../store/request-store.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { type Admission, batchJobs } from './admission.ts';
import { refusal, toFirstAnswer } from './answers.ts';
import {
  commonNameOf,
  findStoredIds,
  mayNameHashedTask,
  otherIdsOf,
  renamedBytes,
  renamedFields,
} from './hashed-tasks.ts';
import { contentHashOf, requestKeyOf } from './request-key.ts';
import type { KeptBy } from './submission.ts';

export interface RequestIdDeps {
  admission: Pick<Admission, 'submit'>;
  ownership: Pick<Ownership, 'serving' | 'requireAccepting'>;
  store: WithStatus<'findRequests' | 'findStates' | 'findLiveTasks'>;
}

/** A job of a batch. An invalid one has only its bytes, and gets its error from the admission. */
interface SentJob {
  bytes: Buffer;
  job?: Job__Output;
  key?: string;
  result?: SubmitResult | undefined;
}

type Waits = Map<string, Promise<unknown>>;

export class RequestIds {
  readonly #deps: RequestIdDeps;
  /** By group: settles when its last waiting batch has reached the admission. */
  readonly #turns: Waits = new Map();
  /** By request key, and by the common name of a task with two ids: settles when its last batch has its reply. */
  readonly #replies: Waits = new Map();

  constructor(deps: RequestIdDeps) {
    this.#deps = deps;
  }

  /** Like `Admission.submit`. */
  submit(jobs: readonly Buffer[], isLate: boolean, keptBy?: KeptBy): Promise<SubmitResult[]> {
    const { admission, ownership } = this.#deps;
    const isPlain = this.#turns.size === 0 && !jobs.some((job) => hasRequestId(job) || mayNameHashedTask(job));
    if (isPlain || !ownership.serving || jobs.length === 0 || jobs.length > batchJobs)
      return admission.submit(jobs, isLate, keptBy);
    const sent = jobs.map((bytes) => read(bytes, isLate));
    const groups = new Set(sent.flatMap(({ job }) => job?.node_group ?? []));
    const keys = new Set(
      sent.flatMap(({ key, job }) => [key, job && commonNameOf(job)]).filter((key) => key !== undefined),
    );
    const lookedUp = after(this.#replies, keys).then(() => Promise.all([this.#answerStored(sent), this.#rename(sent)]));
    const turn = Promise.allSettled([after(this.#turns, groups), lookedUp]).then(() => lookedUp);
    const replies = turn.then(() => this.#admit(sent, isLate, keptBy));
    hold(this.#turns, groups, turn);
    hold(this.#replies, keys, replies);
    return replies;
  }

  /** Fills in the id that the `request_id` of a request names. Rejects with INSTANCE_NOT_FOUND or DUPLICATE_IGNORED. */
  async resolve<T extends { request_id: string; node_group: string; instance_id: string }>(request: T): Promise<T> {
    const { request_id: requestId, node_group: group } = request;
    if (requestId === '') return request;
    groupCheck(group, 'node_group');
    this.#deps.ownership.requireAccepting();
    const [row] = await this.#deps.store.status.findRequests([requestKeyOf(group, requestId)]);
    if (row?.first === 'duplicate')
      throw new LtsError(
        // As by its id: a caller that waits must learn that the run never comes.
        'wait' in request && request.wait ? 'DUPLICATE_IGNORED' : 'INSTANCE_NOT_FOUND',
        `request_id ${quoted(requestId)} was ignored: ${row.existingId} had its task_id`,
      );
    if (row !== undefined) return { ...request, instance_id: row.id };
    throw new LtsError(
      'INSTANCE_NOT_FOUND',
      `group ${group} has no request_id ${quoted(requestId)}; its job may still be in an outbox table or a FailStore, or be past the retention`,
    );
  }

  async #admit(sent: readonly SentJob[], isLate: boolean, keptBy: KeptBy | undefined): Promise<SubmitResult[]> {
    const firsts = new Map(sent.toReversed().map((each) => [each.key, each]));
    const fresh = sent.filter((each) => !each.result && (each.key === undefined || firsts.get(each.key) === each));
    const jobs = fresh.map(({ bytes }) => bytes);
    const results = jobs.length === 0 ? [] : await this.#deps.admission.submit(jobs, isLate, keptBy);
    fresh.forEach((each, index) => (each.result = results[index]));
    const open = sent.filter(({ key, result }) => key && (!result || result.reason === 'INVALID_ARGUMENT'));
    await this.#answerStored(open).catch((error: unknown) => {
      for (const each of open) each.result = refusal(each.job?.instance_id ?? '', toLtsError(error));
    });
    // A repetition within the batch shares the refusal of the first job.
    return sent.map(({ result, key }) => result ?? firsts.get(key)?.result ?? {});
  }

  async #rename(sent: readonly SentJob[]): Promise<void> {
    const jobs = sent.flatMap((each) => (each.job && !each.job.parent ? [{ each, job: each.job }] : []));
    for (const [group, own] of Map.groupBy(jobs, ({ job }) => job.node_group)) {
      const storedId = await findStoredIds(
        this.#deps.store,
        group,
        own.map(({ job }) => job),
      );
      for (const { each, job } of own) {
        const fields = renamedFields(job, storedId);
        if (fields !== undefined) each.bytes = renamedBytes(each.bytes, fields);
      }
    }
  }

  async #answerStored(sent: readonly SentJob[]): Promise<void> {
    const keys = sent.flatMap(({ key }) => key ?? []);
    if (keys.length === 0) return;
    const { status } = this.#deps.store;
    const found = await status.findRequests(keys);
    if (found.length === 0) return;
    const rows = new Map(found.map((row) => [row.key, row]));
    const states = new Map((await status.findStates(found.map(({ id }) => id))).map(({ id, state }) => [id, state]));
    for (const each of sent) {
      const row = rows.get(each.key ?? '');
      if (row !== undefined && each.job !== undefined) each.result = answerAgain(row, each.job, states.get(row.id));
    }
  }
}

function read(bytes: Buffer, isLate: boolean): SentJob {
  try {
    const job = readJob(bytes, isLate);
    return job.request_id ? { bytes, job, key: requestKeyOf(job.node_group, job.request_id) } : { bytes, job };
  } catch {
    return { bytes };
  }
}

/** A job of another type is certainly other work. Another payload may only have a newer timestamp. */
function answerAgain(
  { id, type, content, first, existingId }: RequestRow,
  job: Job__Output,
  state: InstanceState | undefined,
): SubmitResult {
  const advice = 'give each job a request_id of its own';
  if (type !== (job.type || 'default')) {
    const message = `request_id ${quoted(job.request_id ?? '')} belongs to ${id}, a job of type ${type}; ${advice}`;
    return refusal(job.instance_id, new LtsError('REQUEST_ID_CONFLICT', message));
  }
  const result: SubmitResult = { ...toFirstAnswer(id, first, existingId), resent: true };
  if (state !== undefined) result.first_run_state = `INSTANCE_STATE_${state}`;
  if ([job.task_id, ...otherIdsOf(job)].some((taskId) => content === contentHashOf(job, taskId))) return result;
  return {
    ...result,
    message: `the request_id was sent before with another task_id, payload, ext_params or timetable, and only that first job runs; ${advice}`,
  };
}

function after(waits: Waits, names: ReadonlySet<string>): Promise<unknown> {
  return Promise.all(new Set([...names].flatMap((name) => waits.get(name) ?? [])));
}

function hold(waits: Waits, names: ReadonlySet<string>, until: Promise<unknown>): void {
  const release = (): void => {
    for (const name of names) if (waits.get(name) === released) waits.delete(name);
  };
  const released = until.then(release, release);
  for (const name of names) waits.set(name, released);
}
