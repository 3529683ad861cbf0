import type { RunMessage__Output } from '../../../shared/grpc/generated/lts/v1/RunMessage.ts';
import type { SendMessageRequest } from '../../../shared/grpc/generated/lts/v1/SendMessageRequest.ts';
import type { SendMessageResponse__Output } from '../../../shared/grpc/generated/lts/v1/SendMessageResponse.ts';
import { newId } from '../../../shared/ids.ts';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { JobInput } from '../../../shared/job/new-job.ts';
import { message, refuse } from '../../../shared/job/field-checks.ts';
import { withoutGenerated } from '../../../shared/job/library/typed-job.ts';
import { messageIdCheck } from '../../../shared/job/run-state.ts';
import { backoffMs } from '../../../shared/time/backoff.ts';
import { unreadMessages } from '../../../shared/workflow/unread-messages.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import { type RunName } from './check-requests.ts';
import { callTimeoutMs, signalRequest } from './signal-job.ts';
import { findRunId, followingSubmit } from './read-runs.ts';

/** Options of a message. */
export interface MessageOptions {
  /** The run ignores a further message with this name and id, so it can be sent again after an error. Default: a new id. */
  id?: string | undefined;
}

const optionsCheck = message({ id: messageIdCheck });

/** Maximum runs that one message starts or finds, each of which has ended before the message came. */
const maxStarts = 10;
/** Maximum tries of one message while the tracker is busy with the searches for other tasks. */
const maxBusyTries = 20;

/** Checks a job, and returns a function that submits it. That resolves with the id of its run, or of the live one. */
type PrepareStart = (job: JobInput) => () => Promise<string>;

/** Messages to durable runs, which take them with `receive`. */
export class Messages {
  readonly #deps: () => CallDeps;
  readonly #prepareStart: PrepareStart;

  /** @internal */
  constructor(deps: () => CallDeps, prepareStart: PrepareStart) {
    this.#deps = deps;
    this.#prepareStart = prepareStart;
  }

  /**
   * Stores a message for a live run, and wakes it. A value that is no string goes as JSON. Throws INSTANCE_NOT_FOUND,
   * INVALID_ARGUMENT, NOT_CHANGEABLE if the run has ended, or BACKLOG_FULL if it has 1,000 unread messages.
   */
  async send(
    run: RunName,
    name: string,
    value?: unknown,
    options: MessageOptions = {},
  ): Promise<SendMessageResponse__Output> {
    const { id = newId() } = optionsCheck(options, 'options') as MessageOptions;
    return followingSubmit(this.#deps(), run, async (found) => {
      const request = { ...(await signalRequest(this.#deps(), found, name, value)), message_id: id };
      return callOwner(this.#deps(), 'JobService/SendMessage', request, callTimeoutMs);
    });
  }

  /**
   * Sends a message to the live run of the job's task, and starts the job first if none lives. A run that was started in this
   * way and succeeds passes its unread messages to a new run. Throws like `send` and `submit`, and INVALID_ARGUMENT if the
   * live run has another type or was started otherwise. After an error, call it again with the same `id`.
   */
  async sendOrStart(
    job: JobInput,
    name: string,
    value?: unknown,
    options: MessageOptions = {},
  ): Promise<SendMessageResponse__Output> {
    const { id = newId() } = optionsCheck(options, 'options') as MessageOptions;
    for (const field of ['instance_id', 'request_id'] as const)
      if (job[field])
        refuse(field, job[field], 'it names one run, but messages may start many; give the message an id');
    const passingJob = { ...withoutGenerated(job), ignore_on_exist: true, passes_messages: true };
    let start = this.#prepareStart(passingJob);
    const task = { task_id: job.task_id ?? '', node_group: job.node_group };
    const request = {
      ...(await signalRequest(this.#deps(), task, name, value)),
      message_id: id,
      job_type: job.type || 'default',
    };
    for (let starts = 0; starts < maxStarts; starts++) {
      const reply =
        (await this.#sendIfLive(request)) ??
        (await this.#sendIfLive({ ...request, task_id: '', instance_id: await start() }));
      if (reply !== undefined) return reply;
      start = this.#prepareStart(passingJob);
    }
    throw new LtsError(
      'NOT_CHANGEABLE',
      `task ${task.task_id} has no run that takes the message: it is a schedule, or ${maxStarts} runs have ended at once`,
    );
  }

  /** Resolves with undefined if no live run takes the message. */
  async #sendIfLive(request: SendMessageRequest): Promise<SendMessageResponse__Output | undefined> {
    try {
      return await this.#sendWithBackoff(request);
    } catch (error) {
      const { reason } = toLtsError(error);
      if (reason === 'INSTANCE_NOT_FOUND' || reason === 'NOT_CHANGEABLE') return undefined;
      throw error;
    }
  }

  /** The first message of each run makes the tracker search earlier runs, so a burst for many tasks must take turns. */
  async #sendWithBackoff(request: SendMessageRequest): Promise<SendMessageResponse__Output> {
    for (let tries = 1; ; tries++) {
      try {
        return await callOwner(this.#deps(), 'JobService/SendMessage', request, callTimeoutMs);
      } catch (error) {
        if (toLtsError(error).reason !== 'TOO_MANY_CALLS' || tries === maxBusyTries) throw error;
      }
      await this.#deps().clock.sleep(backoffMs(tries, 500, 10_000));
    }
  }

  /** Lists the messages that a live or ended run has not received, oldest first. */
  async unread(run: RunName): Promise<RunMessage__Output[]> {
    const id = await findRunId(this.#deps(), run);
    return unreadMessages((request) => callOwner(this.#deps(), 'JobService/ListMessages', request, callTimeoutMs), id);
  }
}
