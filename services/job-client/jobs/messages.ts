import type { RunMessage__Output } from '../../../shared/grpc/generated/lts/v1/RunMessage.js';
import type { SendMessageResponse__Output } from '../../../shared/grpc/generated/lts/v1/SendMessageResponse.js';
import { newId } from '../../../shared/ids.js';
import { message } from '../../../shared/job/field-checks.js';
import { messageIdCheck } from '../../../shared/job/run-state.js';
import { unreadMessages } from '../../../shared/workflow/unread-messages.js';
import { type CallDeps, callOwner } from '../discover/call-owner.js';
import { checkJobName, type RunName } from './check-requests.js';
import { callTimeoutMs, signalRequest } from './signal-job.js';
import { readInstance } from './wait-for-end.js';

/** Options of a message. */
export interface MessageOptions {
  /** The run ignores a further message with this name and id, so it can be sent again after an error. Default: a new id. */
  id?: string | undefined;
}

const optionsCheck = message({ id: messageIdCheck });

/** Messages to durable runs, which take them with `receive`. */
export class Messages {
  readonly #deps: () => CallDeps;

  /** @internal */
  constructor(deps: () => CallDeps) {
    this.#deps = deps;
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
    const request = { ...(await signalRequest(this.#deps(), run, name, value)), message_id: id };
    return callOwner(this.#deps(), 'JobService/SendMessage', request, callTimeoutMs);
  }

  /** Lists the messages that a live or ended run has not received, oldest first. */
  async unread(run: RunName): Promise<RunMessage__Output[]> {
    const { instance_id: id } = await readInstance(this.#deps(), { ...checkJobName(run), without_payload: true });
    return unreadMessages((request) => callOwner(this.#deps(), 'JobService/ListMessages', request, callTimeoutMs), id);
  }
}
