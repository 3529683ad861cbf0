/** Serves WatchResults, for tracker and gateway: checks the caller, hides what it may not see, and drops it if it stalls. */
import type { ServerWritableStream, UntypedHandleCall } from '@grpc/grpc-js';
import { callerOf } from '../access/caller.ts';
import { requireGroup } from '../access/group-guard.ts';
import { hideInspected } from '../access/hide-inspected.ts';
import type { Message } from '../access/rpc-row.ts';
import { clientRoles, payloadRoles, senderRoles } from '../access/rpc-table.ts';
import { LtsError } from '../errors/lts-error.ts';
import { refuse } from '../job/field-checks.ts';
import { groupCheck } from '../job/job-names.ts';
import type { Logger } from '../log/logger.ts';
import type { Clock } from '../time/clock.ts';
import { every } from '../time/every.ts';
import { typesOf } from './contract.ts';
import type { Instance } from './generated/lts/v1/Instance.ts';
import { failStream, type Handlers, onEnd } from './handlers.ts';
import type { ReceivedOf, ReplyOf } from './methods.ts';
import { endsHeartbeatMs } from './options.ts';
import { StreamWriter } from './stream-writer.ts';
import { type RunSource, watchRun } from './watch-run.ts';

const name = 'FeedbackService/WatchResults';
type Frame = ReplyOf<typeof name>;
type Call = ServerWritableStream<ReceivedOf<typeof name>, Frame>;

/** The stream of one watcher. */
export interface Watcher {
  /** Resolves when the frame is written, or the stream has ended. */
  send(frame: Frame): Promise<void>;
  fail(error: unknown): void;
  /** Aborted when the stream has ended. */
  readonly signal: AbortSignal;
}

/** Sends the results of a submit group until the stream ends. A rejection ends it. */
export type WatchGroup = (group: string, watcher: Watcher) => Promise<void>;

export class ResultStreams {
  readonly #open = new Set<Watcher>();
  readonly #runs: RunSource;
  readonly #watchGroup: WatchGroup;
  readonly #clock: Clock;
  readonly #log: Logger;
  #isLeaving = false;

  constructor(runs: RunSource, watchGroup: WatchGroup, clock: Clock, log: Logger) {
    [this.#runs, this.#watchGroup, this.#clock, this.#log] = [runs, watchGroup, clock, log];
  }

  handler(handlers: Handlers): UntypedHandleCall {
    return handlers.serverStream((call: Call) => {
      // The caller may have left while its token was checked.
      if (call.cancelled) throw new LtsError('CANCELLED', 'the caller has left');
      const watcher = toWatcher(call, this.#clock, this.#log);
      this.#open.add(watcher);
      onEnd(call, () => this.#open.delete(watcher));
      if (this.#isLeaving) this.endAll();
      else this.#serve(call, watcher).catch((error: unknown) => watcher.fail(error));
    }) as UntypedHandleCall;
  }

  /** Ends the open streams and all later ones, which would hold up the shutdown. */
  endAll(): void {
    this.#isLeaving = true;
    for (const each of this.#open) each.fail(new LtsError('DRAINING', 'this node is leaving; watch at another one'));
  }

  async #serve(call: Call, watcher: Watcher): Promise<void> {
    const { instance_id: id, submit_node_group: group } = call.request;
    if ((id === '') === (group === '')) refuse('instance_id', id, 'give either it or submit_node_group');
    if (id === '') {
      groupCheck(group, 'submit_node_group');
      requireGroup(call, group, { roles: senderRoles });
      return this.#watchGroup(group, watcher);
    }
    const wait = watchRun(this.#runs, call, id, (end) => {
      if (end instanceof LtsError) watcher.fail(end);
      else
        watcher.send({ instance: end }).then(
          () => call.end(),
          (error: unknown) => watcher.fail(error),
        );
    });
    onEnd(call, () => wait.cancel());
  }
}

function toWatcher(call: Call, clock: Clock, log: Logger): Watcher {
  const ended = new AbortController();
  const { signal } = ended;
  const fail = (error: unknown): void => {
    if (!signal.aborted) failStream(call as never, error, log);
  };
  const writer = new StreamWriter<Frame>(call, { onStall: fail, clock });
  const blocked: (() => void)[] = [];
  const resume = (): void => blocked.splice(0).forEach((resolve) => resolve());
  writer.onDrain(resume);
  const heartbeat = every(clock, endsHeartbeatMs, () => {
    if (writer.ready && !call.writableEnded) writer.write({});
  });
  onEnd(call, () => {
    heartbeat.cancel();
    writer.close();
    ended.abort('ended');
    resume();
  });
  const send = async (frame: Frame): Promise<void> => {
    while (!writer.ready && !signal.aborted) await new Promise<void>((resolve) => blocked.push(resolve));
    writer.write(frame.instance ? shownTo(call, frame.instance) : frame);
  };
  return { send, fail, signal };
}

function shownTo(call: Call, run: Instance): Frame {
  const rights = callerOf(call)?.rights;
  const group = run.job?.node_group ?? '';
  if (rights === undefined) return { instance: run };
  const instance = rights.groupsOf(clientRoles).has(group) ? run : resultOnly(run);
  return hideInspected(typesOf(name).response, { instance } as Message, () => rights.groupsOf(payloadRoles).has(group));
}

/** Returns only the facts that the feedback queue shows, for a caller who has no role in the group of the run. */
function resultOnly(run: Instance): Instance {
  const { instance_id = '', job, state = 0, message = '', end_cause = 0, attempt = 0, ended_at = 0 } = run;
  const { task_id = '', node_group = '' } = job ?? {};
  return { instance_id, job: { task_id, node_group }, state, message, end_cause, attempt, ended_at };
}
