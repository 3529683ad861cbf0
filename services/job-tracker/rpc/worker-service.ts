import { type ServerDuplexStream, status, type UntypedHandleCall } from '@grpc/grpc-js';
import { requireGroup } from '../../../shared/access/group-guard.ts';
import { LtsError, messageOf, toLtsError } from '../../../shared/errors/lts-error.ts';
import { reasons } from '../../../shared/errors/reasons.ts';
import { quoted } from '../../../shared/errors/quoted.ts';
import { requireReadable } from '../../../shared/grpc/contract.ts';
import type { Hello__Output } from '../../../shared/grpc/generated/lts/v1/Hello.ts';
import type { Progress__Output } from '../../../shared/grpc/generated/lts/v1/Progress.ts';
import type { WorkRequest__Output } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import { failStream, type Handlers } from '../../../shared/grpc/handlers.ts';
import { helloTimeoutMs } from '../../../shared/grpc/options.ts';
import { StreamWriter } from '../../../shared/grpc/stream-writer.ts';
import { isUuid } from '../../../shared/ids.ts';
import { groupForm } from '../../../shared/job/job-names.ts';
import { resourcesCheck } from '../../../shared/job/resources.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { type LogIntake, recordProgress } from '../core/complete/take-logs.ts';
import type { SharedCoordinators } from '../features/shards/shared-coordinators.ts';
import type { RunParts } from '../core/complete/run-parts.ts';
import type { ResultIntake } from '../core/complete/take-results.ts';
import type { Worker } from '../core/dispatch/worker.ts';
import { checkTypeRules } from '../core/dispatch/declared-types.ts';
import type { Dispatcher } from '../core/dispatch/dispatcher.ts';
import type { Releases } from '../operations/statistics/releases.ts';
import type { WorkerDirectory } from '../core/dispatch/worker-directory.ts';
import { type RawWorkResponse, WorkerSession } from '../core/dispatch/worker-session.ts';
import type { Ownership } from '../core/ownership/ownership.ts';
import type { RewindWatch } from '../core/ownership/rewind-watch.ts';
import { LogThrottle } from '../../../shared/log/log-throttle.ts';
import type { Execution, OwnedGroups } from '../core/queue/owned-groups.ts';

export interface WorkerDeps {
  directory: WorkerDirectory;
  coordinators: SharedCoordinators;
  releases: Releases;
  results: ResultIntake;
  logs: LogIntake;
  groups: OwnedGroups;
  ownership: Ownership;
  rewinds: RewindWatch;
  runParts: RunParts;
  dispatcher: Dispatcher;
  clock: Clock;
  log: Logger;
}

type WorkCall = ServerDuplexStream<WorkRequest__Output, RawWorkResponse>;

const inventoryChunk = 1_000;
const resultsChunk = 10_000;
const maxResultLines = 1_000;
const maxTypeLength = 128;

/**
 * Serves WorkerService, with one session per stream. A frame that breaks the protocol ends the stream with a reason.
 */
export function workerService(handlers: Handlers, deps: WorkerDeps): Record<string, UntypedHandleCall> {
  const refusals = new LogThrottle(deps.clock);
  return {
    Work: handlers.duplex<WorkRequest__Output, RawWorkResponse>(
      (call: WorkCall) => new WorkStream(call, deps, refusals),
    ) as unknown as UntypedHandleCall,
  };
}

class WorkStream {
  readonly #call: WorkCall;
  readonly #deps: WorkerDeps;
  readonly #session: WorkerSession;
  #worker: Worker | undefined;
  #graceful = false;
  readonly #helloTimer: Timer;
  readonly #refusals: LogThrottle;
  /** The calling process, known after its hello. */
  #incarnation = '';

  constructor(call: WorkCall, deps: WorkerDeps, refusals: LogThrottle) {
    this.#call = call;
    this.#refusals = refusals;
    this.#deps = deps;
    const writer = new StreamWriter<RawWorkResponse>(call, {
      onStall: (error) => this.#session.end(error),
      clock: deps.clock,
    });
    const end = (error?: LtsError): void =>
      error === undefined ? void call.end() : failStream(call as never, error, deps.log);
    const room = (): void => {
      if (this.#worker !== undefined) deps.directory.room(this.#worker);
    };
    const read = (on: boolean): void => {
      this.#session.heardAt = deps.clock.monotonic();
      if (on) call.resume();
      else call.pause();
    };
    this.#session = new WorkerSession({ writer, end, room, read }, deps.clock.monotonic());
    this.#helloTimer = deps.clock.after(
      helloTimeoutMs,
      () => this.#session.end(badFrame(`no hello came within ${helloTimeoutMs} ms`)),
      { unref: true },
    );
    call.on('data', (frame: WorkRequest__Output) => this.#guard(frame));
    // A half-close is no graceful leave: it also comes before a cancellation.
    call.on('end', () => this.#closed());
    call.on('cancelled', () => this.#closed());
    call.on('error', () => this.#closed());
    call.on('close', () => this.#closed());
  }

  #guard(frame: WorkRequest__Output): void {
    if (this.#session.closed) return;
    try {
      this.#session.heardAt = this.#deps.clock.monotonic();
      this.#take(frame);
      this.#session.throttle();
    } catch (error) {
      this.#refuse(toLtsError(error));
      this.#session.end(error as LtsError);
      this.#closed();
    }
  }

  #refuse(error: LtsError): void {
    const fields = {
      worker: this.#worker?.identity.nodeId,
      address: this.#call.getPeer(),
      reason: error.reason,
      why: error.message,
    };
    // Workers that search for their owner are no fault, and ask often.
    if (reasons[error.reason].code === status.UNAVAILABLE)
      this.#deps.log[this.#refusals.shouldLog(`${this.#incarnation} ${error.reason}`) ? 'info' : 'debug'](
        'worker.refused',
        fields,
      );
    else
      this.#deps.log.warn('worker.refused', error.reason === 'INTERNAL' ? { ...fields, error: error.cause } : fields);
  }

  #take(frame: WorkRequest__Output): void {
    requireReadable(frame);
    const worker = this.#worker;
    if (frame.frame === 'hello' && frame.hello) return this.#hello(frame.hello);
    if (worker === undefined) throw badFrame(`the first frame is ${frame.frame ?? 'empty'}; it has to be hello`);
    const { directory, results, logs } = this.#deps;
    switch (frame.frame) {
      case 'inventory': {
        const { held, end, question, master_token } = frame.inventory as NonNullable<typeof frame.inventory>;
        if (held.length > inventoryChunk)
          throw badFrame(`inventory holds ${held.length} attempts; send at most ${inventoryChunk} in one frame`);
        return directory.inventory(worker, held, end, question, master_token);
      }
      case 'slots': {
        const { granted, leaving } = frame.slots as NonNullable<typeof frame.slots>;
        if (!Number.isSafeInteger(granted) || granted < 0)
          throw badFrame(`slots.granted is ${granted}; use a count that only grows`);
        return directory.slots(worker, granted, leaving);
      }
      case 'results': {
        const taken = frame.results as NonNullable<typeof frame.results>;
        if (taken.results.length > resultsChunk)
          throw badFrame(`results holds ${taken.results.length} results; send at most ${resultsChunk} in one frame`);
        if (taken.predecessors.length + taken.ended.length > resultsChunk)
          throw badFrame(
            `results names ${taken.predecessors.length + taken.ended.length} incarnations; name at most ${resultsChunk}`,
          );
        if (taken.results.some(({ logs: lines }) => lines.length > maxResultLines))
          throw badFrame(`a result has more than ${maxResultLines} log lines; send them in frames of their own`);
        if (!Number.isSafeInteger(taken.granted) || taken.granted < 0)
          throw badFrame(`results.granted is ${taken.granted}; use a count that only grows`);
        results.take(worker, this.#session, taken);
        return taken.granted > 0 ? directory.slots(worker, taken.granted) : undefined;
      }
      case 'returns':
        return results.takeReturns(worker, frame.returns?.tasks ?? []);
      case 'progress':
        return this.#progress(worker, frame.progress as NonNullable<typeof frame.progress>);
      case 'logs':
        return logs.take(worker.group, this.#session, frame.logs as NonNullable<typeof frame.logs>);
      case 'pong': {
        const wasBlocked = worker.isBlocked;
        directory.clocks.pong(worker, this.#session, frame.pong as NonNullable<typeof frame.pong>);
        return wasBlocked || worker.isBlocked ? this.#deps.dispatcher.slotsChanged(worker.group) : undefined;
      }
      case 'goodbye':
        this.#graceful = true;
        this.#session.end();
        return this.#closed();
      default:
        throw badFrame('the frame is empty or unreadable');
    }
  }

  #hello(hello: Hello__Output): void {
    if (this.#worker !== undefined) throw badFrame('hello was sent twice on one stream');
    if (hello.node_id === '' || hello.node_id.length > 128 || hello.node_id.includes('\0'))
      throw badFrame(`hello.node_id is ${quoted(hello.node_id)}; use 1 to 128 characters without NUL`);
    if (!isUuid(hello.incarnation))
      throw badFrame(`hello.incarnation is ${quoted(hello.incarnation)}; use a fresh UUID per process start`);
    if (!groupForm.test(hello.node_group))
      throw badFrame(`hello.node_group is ${quoted(hello.node_group)}; use 1 to 64 of A-Z a-z 0-9 . _ : -`);
    if (hello.types.length > 1_000 || hello.cut_types.length > 1_000 || hello.predecessors.length > 1_000)
      throw badFrame('hello names more than 1,000 types or predecessors');
    if (hello.tags.length > 100 || hello.tags.some((tag) => tag.length > maxTypeLength))
      throw badFrame(`hello.tags are more than 100, or longer than ${maxTypeLength} characters`);
    checkOffer(hello);
    if (hello.shards && hello.shards_only)
      throw badFrame('hello has both shards and shards_only; leave out shards unless the worker splits jobs itself');
    const longType = [...hello.types, ...hello.cut_types].find((type) => type.length > maxTypeLength);
    if (longType !== undefined)
      throw badFrame(`hello.types has ${quoted(longType)}; use at most ${maxTypeLength} characters`);
    if (hello.work_threads < 0)
      throw badFrame(`hello.work_threads is ${hello.work_threads}; use how many tasks run at once`);
    this.#incarnation = hello.incarnation;
    requireGroup(this.#call, hello.node_group);
    this.#deps.ownership.requireAssigned(hello.node_group);
    this.#helloTimer.cancel();
    if (hello.acks_in_tasks) this.#session.putAcksInTasks(this.#deps.clock);
    this.#worker = this.#deps.directory.open(hello, this.#call.getPeer(), this.#session);
    this.#deps.coordinators.joined(this.#worker);
    this.#worker.laterEpoch = this.#deps.rewinds.claimed(hello.node_group, hello.known_epochs);
    this.#deps.releases.seen(hello.node_group, this.#worker.info.release);
  }

  #progress(worker: Worker, { entries, stopping, waiting }: Progress__Output): void {
    const running = ({ instance_id, attempt }: { instance_id: string; attempt: number }): Execution | undefined => {
      const execution = this.#deps.groups.executions.get(instance_id);
      return execution?.attempt === attempt && worker.executions.has(execution) ? execution : undefined;
    };
    for (const entry of entries) {
      const execution = running(entry);
      if (execution !== undefined) recordProgress(execution, entry);
    }
    const now = this.#deps.clock.monotonic();
    for (const { since, within, ...run } of stopping) {
      const execution = running(run);
      if (execution !== undefined) execution.stopping = { since: now - since, until: now + within };
    }
    for (const run of waiting) {
      const execution = running(run);
      if (execution === undefined) continue;
      this.#deps.runParts.waits(execution);
      worker.executions.unbook(execution);
    }
    if (waiting.length > 0) this.#deps.dispatcher.slotsChanged(worker.group);
  }

  #closed(): void {
    this.#helloTimer.cancel();
    const worker = this.#worker;
    this.#worker = undefined;
    if (worker !== undefined) this.#deps.directory.closed(worker, this.#session, this.#graceful);
    if (!this.#session.closed) this.#session.end();
  }
}

function badFrame(message: string): LtsError {
  return new LtsError('BAD_FRAME', message);
}

function checkOffer({ resources, types, type_rules: declarations }: Hello__Output): void {
  try {
    resourcesCheck(resources, 'hello.resources');
    checkTypeRules(declarations, types);
  } catch (error) {
    throw badFrame(messageOf(error));
  }
}
