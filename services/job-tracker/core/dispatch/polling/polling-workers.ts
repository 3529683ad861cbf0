import { fixedPeriodOf } from '../../../../../shared/calendar/data-period.ts';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import { decodeJob, encodeJob, readGivenFields } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { LeaveGroupRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/LeaveGroupRequest.ts';
import type { TakeTasksRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/TakeTasksRequest.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import { type Clock, realMonotonic } from '../../../../../shared/time/clock.ts';
import type { Execution, OwnedGroups } from '../../queue/owned-groups.ts';
import type { Leases } from './leases.ts';
import { pollIncarnation } from './poll-incarnation.ts';
import { PollStream } from './poll-stream.ts';
import type { Worker } from '../worker.ts';
import type { WorkerDirectory } from '../worker-directory.ts';
import type { RawTask } from '../worker-session.ts';

/** A checked poll, with all defaults filled in. */
export type PollRequest = Omit<TakeTasksRequest__Output, 'wait' | '_wait'> & { wait: number };

/** The reply to a poll. */
export interface Polled {
  tasks: RawTask[];
  recall?: boolean;
}

/** Maximum numbers of open polls, and of callers. */
export const pollLimits = { perGroup: 2_000, perTracker: 10_000 } as const;

/** Maximum number of tasks in a reply. */
export const maxPolledTasks = 1_000;

/** Time after a goodbye within which a poll of the same caller counts as sent before it. */
const latePollsMs = 3_000;
/** Time for which such a poll is held, so that a caller that has really come back does not poll in a tight loop. */
const latePollHeldMs = 250;

type Caller = Pick<LeaveGroupRequest__Output, 'node_group' | 'node_id' | 'process_id'>;

interface PollingDeps {
  groups: OwnedGroups;
  directory: WorkerDirectory;
  leases: Leases;
  /** Ends an attempt whose job has the result of an earlier run. */
  repeated(execution: Execution, result: string): void;
  /** Called at the first poll of a process that names its start. */
  joined?(): void;
  graceMs: number;
  clock: Clock;
  log: Logger;
}

/**
 * The workers that poll. Each caller is a `Worker` with a session at the owner, so that dispatch, placement and limits
 * treat it like any other, and any gateway can pass on its next call.
 *
 * Such a worker is never asked for an inventory, and an attempt is never sent to it again: nobody knows whether a reply
 * has arrived. Only the end of its lease takes an attempt from it (`leases.ts`). A task that has certainly not left is
 * given back as not begun. The worker gets no pings and is never master. It is forgotten after a grace time without
 * polls and attempts.
 *
 * A goodbye has two phases. After the first, the worker is leaving: it gets no tasks, and broadcasts do not count it.
 * After the second, it is forgotten as soon as it has no attempts. Neither ends a lease. A goodbye may overtake a poll on
 * its way, so only a poll that comes `latePollsMs` later brings the worker back.
 */
export class PollingWorkers {
  readonly #deps: PollingDeps;
  readonly #streams = new Map<Worker, PollStream>();
  /** Workers that have said that they make no further call. */
  readonly #gone = new WeakSet<Worker>();
  /** Monotonic times of the recent goodbyes, by `keyOf` their callers. */
  readonly #leftAt = new Map<string, number>();
  readonly #polls = new Quota('open polls', 'poll with fewer threads, and for more tasks at a time');
  readonly #callers = new Quota('callers that poll', 'let each keep its node_id, types, rules, tags and lease');

  constructor(deps: PollingDeps) {
    this.#deps = deps;
  }

  /** Answers a poll for a group that is open here. Throws TOO_MANY_CALLS. */
  async take(request: PollRequest, address: string, left: AbortSignal): Promise<Polled> {
    if (left.aborted) return { tasks: [] };
    this.#polls.add(request.node_group);
    try {
      if (this.#hasJustLeft(request)) {
        await this.#deps.clock.sleep(Math.min(request.wait, latePollHeldMs));
        return { tasks: [] };
      }
      const [worker, stream] = this.#join(request, address);
      worker.leaving = false;
      this.#gone.delete(worker);
      const { release, host, pid, version, max_tasks: slots, held } = request;
      const { session } = stream;
      let workThreads = stream.wanted - session.wantedAhead + slots - (held ?? 0);
      for (const { finishing, waitsForParts } of worker.executions) if (!finishing && !waitsForParts) workThreads++;
      // A poll without slots does not say how many are taken.
      if (slots === 0) workThreads = worker.info.workThreads || workThreads;
      worker.info = { workThreads: Math.max(workThreads, 1), host, pid, version, release, address };
      const askedAt = this.#deps.clock.monotonic();
      const room = held === undefined ? 0 : worker.pace.room(askedAt, stream.replyMs) - held - session.wantedAhead;
      const ahead = Math.max(0, Math.min(room, maxPolledTasks - slots));
      const tasks = await stream.poll({ slots, ahead }, request.wait, left);
      session.heardAt = this.#deps.clock.monotonic();
      if (ahead > 0) stream.replyMs = session.heardAt - askedAt;
      return { tasks: tasks.map(withFixedPeriod), ...(held !== undefined && { recall: stream.takeRecall() }) };
    } finally {
      this.#polls.remove(request.node_group);
    }
  }

  /** Takes the goodbye of a caller, in a group that is open here. */
  leave(request: LeaveGroupRequest__Output): void {
    const { directory, clock } = this.#deps;
    // The first poll of a caller may still be on its way, so an unknown caller is noted too.
    if (this.#leftAt.size < pollLimits.perTracker) this.#leftAt.set(keyOf(request), realMonotonic(clock));
    for (const [worker, stream] of this.#streams) {
      const { group, identity, processId } = worker;
      if (group !== request.node_group || identity.nodeId !== request.node_id) continue;
      if (processId !== request.process_id || stream.session.closed) continue;
      if (request.gone) this.#gone.add(worker);
      directory.slots(worker, 0, true);
      stream.endWaits();
      this.#forgetIfGone(worker, stream);
    }
  }

  /** Forgets the callers that are gone. Call this about every second. */
  sweep(): void {
    const now = realMonotonic(this.#deps.clock);
    for (const [worker, stream] of this.#streams) this.#forgetIfGone(worker, stream);
    for (const [key, leftAt] of this.#leftAt) if (now - leftAt > latePollsMs) this.#leftAt.delete(key);
  }

  /** Returns the workers that have no open poll, and have not said goodbye. */
  betweenPolls(): Worker[] {
    return [...this.#streams].flatMap(([worker, { wanted }]) => (wanted === 0 && worker.available ? worker : []));
  }

  #hasJustLeft(caller: Caller): boolean {
    const leftAt = this.#leftAt.size === 0 ? undefined : this.#leftAt.get(keyOf(caller));
    return leftAt !== undefined && realMonotonic(this.#deps.clock) - leftAt <= latePollsMs;
  }

  #forgetIfGone(worker: Worker, { session, isIdle }: PollStream): void {
    const { directory, clock, graceMs, log } = this.#deps;
    const isBusy = !isIdle || worker.executions.size > 0;
    if (isBusy) session.heardAt = clock.monotonic();
    const isSilent = clock.monotonic() - session.heardAt > graceMs;
    if (!session.closed && (isBusy || !(isSilent || this.#gone.has(worker)))) return;
    this.#streams.delete(worker);
    this.#callers.remove(worker.group);
    if (session.closed) return;
    session.end();
    directory.removePoller(worker, isSilent);
    const { nodeId, incarnation } = worker.identity;
    log.info('worker.gone', { worker: nodeId, incarnation, group: worker.group, running: 0 });
  }

  #join(request: PollRequest, address: string): [Worker, PollStream] {
    const { directory, log } = this.#deps;
    const { node_group: group, node_id: nodeId, types, tags, resources, shards } = request;
    const offer = Object.entries(resources).map((entry) => entry.join('='));
    const description = [group, nodeId, shards, ...[types, tags, offer].map((texts) => texts.toSorted())];
    if (request.process_id) description.push(request.process_id);
    if (request.kept_endings) description.push('kept_endings');
    if (request.journal_chunks) description.push('journal_chunks');
    if (request.type_rules.length > 0) description.push(JSON.stringify(request.type_rules));
    const identity = { nodeId, incarnation: pollIncarnation(request.lease, description) };
    const known = directory.find(identity);
    const open = known && this.#streams.get(known);
    if (known !== undefined && open !== undefined) return [known, open];
    this.#callers.add(group);
    const worker = directory.findOrAdd(identity, group);
    const stream = this.#streamOf(worker);
    this.#streams.set(worker, stream);
    worker.polled(request, address, stream.session);
    if (worker.setProcess(request.process_id)) this.#deps.joined?.();
    directory.ofGroup(group).changed();
    log.info('worker.online', { worker: nodeId, incarnation: identity.incarnation, group, address });
    return [worker, stream];
  }

  #streamOf(worker: Worker): PollStream {
    const { groups, directory, leases, clock } = this.#deps;
    const executionOf = ({ instance_id: id = '', attempt }: RawTask): Execution | undefined => {
      const execution = groups.executions.get(id);
      return execution !== undefined && execution.attempt === attempt && !execution.finishing ? execution : undefined;
    };
    const leftOver = (task: RawTask): void => {
      const execution = executionOf(task);
      if (execution !== undefined) directory.giveUp(execution);
    };
    const handOut = (task: RawTask): boolean => {
      const execution = executionOf(task);
      // The next owner has the attempt, and waits for its result.
      if (execution === undefined)
        return !groups.partitions.has(task.partition ?? 0) && knownResultOf(task) === undefined;
      const known = execution.policy.parent === undefined ? undefined : knownResultOf(task);
      const isUnwanted = execution.cancelling || worker.leaving;
      if (isUnwanted) directory.giveUp(execution);
      else if (known !== undefined) this.#deps.repeated(execution, known);
      else leases.begin(execution);
      return !isUnwanted && known === undefined;
    };
    return new PollStream({ handOut, leftOver, wantsMore: () => directory.room(worker) }, clock);
  }
}

function keyOf({ node_group: group, node_id: nodeId, process_id: processId }: Caller): string {
  return `${group} ${processId} ${nodeId}`;
}

/** Returns the result of a step or shard that must not run again. No caller is relied on to know that field. */
function knownResultOf({ job }: RawTask): string | undefined {
  return decodeJob(job).known_result;
}

/** Adds the bounds to the period of a job, so that no caller needs to compute them. */
function withFixedPeriod(task: RawTask): RawTask {
  const { data_period: period, time_zone: zone, root_run: root } = readGivenFields(task.job);
  if (!period) return task;
  const fixed = fixedPeriodOf(period, zone, root?.scheduled_time ?? Number(task.scheduled_time));
  return { ...task, job: Buffer.concat([task.job, encodeJob({ data_period: { ...period, ...fixed } })]) };
}

/** A count for each group, within `pollLimits`. */
class Quota {
  readonly #what: string;
  readonly #advice: string;
  readonly #byGroup = new Map<string, number>();
  #total = 0;

  constructor(what: string, advice: string) {
    this.#what = what;
    this.#advice = advice;
  }

  /** Throws TOO_MANY_CALLS. */
  add(group: string): void {
    const count = this.#byGroup.get(group) ?? 0;
    if (count >= pollLimits.perGroup) this.#refuse(`group ${group}`, count);
    if (this.#total >= pollLimits.perTracker) this.#refuse('this JobTracker', this.#total);
    this.#byGroup.set(group, count + 1);
    this.#total++;
  }

  remove(group: string): void {
    const count = (this.#byGroup.get(group) ?? 0) - 1;
    if (count > 0) this.#byGroup.set(group, count);
    else this.#byGroup.delete(group);
    this.#total--;
  }

  #refuse(who: string, count: number): never {
    const message = `${who} has ${count.toLocaleString('en-US')} ${this.#what}, which is the limit; ${this.#advice}`;
    throw new LtsError('TOO_MANY_CALLS', message, { retryAfterMs: 1_000 });
  }
}
