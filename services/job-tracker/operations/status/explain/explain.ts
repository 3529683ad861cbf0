import { heldBy } from '../../../core/dispatch/ahead/choose-ahead.ts';
import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { builtInTypes } from '../../../../../shared/job/built-in-jobs.ts';
import { counted } from '../../../../../shared/text/counted.ts';
import { roughDuration } from '../../../../../shared/time/duration.ts';
import { mayRun } from '../../../core/dispatch/choose-worker.ts';
import type { GroupWorkers } from '../../../core/dispatch/group-workers.ts';
import type { Worker } from '../../../core/dispatch/worker.ts';
import { splitPause, timedPauseEnd } from '../../../store/group-limits.ts';
import { busyOf, type GroupQueue } from '../../../core/queue/owned-groups.ts';
import type { PlacementRule } from '../../../store/placement-rule.ts';
import type { ReadyRow } from '../../../store/queue-rows.ts';
import type { InstanceRow } from '../../../store/status-store.ts';
import { explainSleep } from './explain-sleep.ts';
import { agentCommand, explainPlacement } from './explain-placement.ts';

/** The facts about an instance at one moment. */
export interface ExplainInput {
  instance: InstanceRow;
  /** Placement rule of its job. */
  placement?: PlacementRule | undefined;
  workers: GroupWorkers;
  /** The limit of its group that prevents starts now. */
  limit?: WaitCause | undefined;
  /** The limit of its type or its batch that prevents its start now. */
  ownLimit?: WaitCause | undefined;
  /** The cause for which its key holds it. */
  byKey?: WaitCause | undefined;
  /** The cause for which it may not share a worker. */
  apart?: WaitCause | undefined;
  /** Whether it runs and only waits for its parts. */
  waitsForParts?: boolean | undefined;
  /** Number of ready instances before it. */
  before: number;
  /** The first ready row of each demand before it. */
  ahead?: Iterable<ReadyRow> | undefined;
  /** Whether very many runs of its task are being ended. */
  ending?: boolean;
  /** Live runs of its schedule that are not held, where the schedule limits how many there are. */
  unheldRuns: readonly string[];
  /** Reason for which its result was refused, or ''. */
  refused?: string | undefined;
  /** Returns how long a stopped run has not ended yet, and how much longer the tracker waits, in milliseconds. */
  stopping?: ((id: string) => { forMs: number; leftMs: number } | undefined) | undefined;
  now: number;
}

/** Maximum number of jobs ahead that are counted. */
export const maxCountedJobs = 10_000;

/**
 * Returns the causes for which the instance does not run or end, the main one first. Empty when it runs or has ended.
 */
export function explain(input: ExplainInput): WaitCause[] {
  const { instance, placement, workers, limit, before, ending, unheldRuns, stopping = () => undefined, now } = input;
  if (input.refused !== undefined && input.refused !== '')
    return [{ reason: 'WAIT_REASON_RESULT_REFUSED', message: input.refused }];
  const stop = stopping(instance.id);
  if (stop !== undefined) return [whyStopping(stop)];
  if (input.waitsForParts === true)
    return [
      {
        reason: 'WAIT_REASON_PARTS',
        message: `it waits for the end of its parts: lts job list --parent ${instance.id} --state WAITING,READY,EXECUTING`,
      },
    ];
  if (ending === true && (instance.state === 'WAITING' || instance.state === 'READY')) return [runsEnding(instance)];
  const stoppingBefore = unheldRuns.find((id) => stopping(id) !== undefined);
  if (instance.state === 'WAITING' && instance.waitsFor === 'run' && stoppingBefore !== undefined) {
    const { message = '', ...cause } = whyStopping(stopping(stoppingBefore) ?? { forMs: 0, leftMs: 0 });
    return [{ ...cause, message: `it waits until run ${stoppingBefore} of the same task has ended: ${message}` }];
  }
  if (input.byKey !== undefined && input.byKey.reason !== 'WAIT_REASON_KEY_TURN') return [input.byKey];
  // The ready runs of its key wait for the same as it will.
  if (input.byKey !== undefined)
    return [input.byKey, ...explain({ ...input, byKey: undefined, instance: { ...instance, state: 'READY' } })];
  if (instance.state === 'WAITING') return [whyWaiting(instance, unheldRuns, now)];
  if (instance.state !== 'READY') return [];
  if (input.ownLimit !== undefined) return limit === undefined ? [input.ownLimit] : [input.ownLimit, limit];
  const causes = input.apart ? [input.apart] : explainReady(instance, placement, workers, input.ahead);
  // Nothing else helps while the group is paused.
  if (limit?.reason === 'WAIT_REASON_PAUSED') causes.unshift(limit);
  else if (limit !== undefined) causes.push(limit);
  if (before > 0)
    causes.push({
      reason: 'WAIT_REASON_BEHIND_OTHERS',
      message: `${before >= maxCountedJobs ? `at least ${before}` : before} ready ${before === 1 ? 'job' : 'jobs'} of group ${instance.nodeGroup} ${before === 1 ? 'comes' : 'come'} first`,
    });
  return causes;
}

/** Returns the cause for which the workers of its group do not take a ready run, if there is one. */
export function explainReady(
  instance: Pick<InstanceRow, 'nodeGroup' | 'type'>,
  placement: PlacementRule | undefined,
  workers: GroupWorkers,
  ahead: Iterable<ReadyRow> = [],
): WaitCause[] {
  const all = [...workers.all].filter(
    (worker) => !worker.leaving && (!worker.coordinator || worker.runs(instance.type, placement)),
  );
  const connected = all.filter((worker) => worker.confirmed);
  const online = connected.filter((worker) => worker.available);
  const causes: WaitCause[] = [];
  const able = connected.filter(
    (worker) => !worker.drained && worker.runs(instance.type, placement) && mayRun(placement ?? {}, worker),
  );
  if (able.length > 0 && able.every(({ isBlocked }) => isBlocked)) return [allBlocked(able)];
  const undrained = connected.filter(({ drained }) => !drained);
  if (undrained.length > 0 && online.length === 0) causes.push(allBlocked(undrained));
  else if (connected.length > 0 && online.length === 0) causes.push(allDrained(instance.nodeGroup, connected));
  else if (online.length === 0) causes.push(noWorker(instance.nodeGroup, all));
  else if (placement?.unknownMembers && workers.canRun(instance.type) && !workers.canRun(instance.type, placement))
    causes.push(unknownMembers(instance.type, placement.unknownMembers));
  else if (!workers.canRun(instance.type, placement)) {
    const agent = placement?.cut ? undefined : agentCommand(instance, placement);
    causes.push({
      reason: 'WAIT_REASON_NO_RUNNER',
      message: `${online.length === 1 ? 'the connected worker has no' : `none of the ${online.length} connected workers has a`} runner for type ${instance.type}, only: ${typesOf(online)}; start ${agent ?? 'one that has it'}`,
    });
  } else if (placement !== undefined) {
    if (placement.resources !== undefined) workers.claimUntilStart(ahead);
    const cause = explainPlacement(placement, instance, workers);
    if (cause !== undefined) causes.push(cause);
  } else if (workers.peek(instance.type) === undefined) {
    causes.push({ reason: 'WAIT_REASON_NO_FREE_SLOT', message: whyNoSlot(online) });
  }
  return causes;
}

/**
 * Explains a group without workers. It names connected workers that get no tasks because their library omits a frame.
 */
function noWorker(nodeGroup: string, silent: readonly Worker[]): WaitCause {
  const ahead = silent.find(({ laterEpoch }) => laterEpoch > 0);
  if (ahead !== undefined)
    return {
      reason: 'WAIT_REASON_NO_WORKER',
      message: `worker ${ahead.identity.nodeId} refuses jobs, because it has seen epoch ${ahead.laterEpoch} and the store is behind that; after a restore, run: lts store adopt --force`,
    };
  const names = silent.filter(({ session }) => session !== undefined).map(({ identity }) => identity.nodeId);
  const message =
    names.length === 0
      ? `no worker of group ${nodeGroup} is connected; start one: lts task-tracker --group ${nodeGroup} --runners <file>`
      : `${names.slice(0, 20).join(', ')} of group ${nodeGroup} ${names.length === 1 ? 'is' : 'are'} connected, but no Inventory has come: a worker answers each Owns with one, and then grants Slots`;
  return { reason: 'WAIT_REASON_NO_WORKER', message };
}

function unknownMembers(type: string, paths: readonly string[]): WaitCause {
  const [noun, them] = paths.length === 1 ? ['member', 'it'] : ['members', 'them'];
  return {
    reason: 'WAIT_REASON_NO_RUNNER',
    message: `the payload has the ${noun} ${paths.join(', ')}, which the connected workers of type ${type} would drop; start a worker that knows ${them}, or list ${them} as removed in the job type`,
  };
}

function whyNoSlot(online: readonly Worker[]): string {
  const running = online.reduce((sum, worker) => sum + worker.executions.size, 0) - heldBy(online);
  const who = online.length === 1 ? 'connected worker' : `${online.length} connected workers`;
  if (running > 0) return `all slots of the ${who} are taken (${counted(running, 'task runs', 'tasks run')})`;
  if (online.some(({ polls }) => polls)) return 'no worker that runs its type has a poll open (TakeTasks)';
  const granted = online.reduce((sum, { session }) => sum + (session?.granted ?? 0), 0);
  return granted === 0
    ? `the ${who} ${online.length === 1 ? 'has' : 'have'} granted no slots yet`
    : `the ${who} ${online.length === 1 ? 'runs' : 'run'} nothing and ${online.length === 1 ? 'has' : 'have'} got as many tasks as were granted, ${granted} in all: Slots.granted counts all slots since the stream was opened, not those that are free now`;
}

function whyStopping({ forMs, leftMs }: { forMs: number; leftMs: number }): WaitCause {
  return {
    reason: 'WAIT_REASON_STOPPING',
    message: `the run was asked to stop ${roughDuration(forMs)} ago, but its code is still running; the worker waits for it for at most another ${roughDuration(leftMs)} (--stop-wait)`,
  };
}

function runsEnding({ nodeGroup, taskId }: InstanceRow): WaitCause {
  return {
    reason: 'WAIT_REASON_RUNS_ENDING',
    message: `very many runs of task ${taskId} of group ${nodeGroup} are being cancelled, a part at a time; no run of the task starts until that is done, and you need not do anything`,
  };
}

function whyWaiting(instance: InstanceRow, unheldRuns: readonly string[], now: number): WaitCause {
  if (instance.waitsFor === 'run' && unheldRuns.length > 0)
    return {
      reason: 'WAIT_REASON_SAME_TASK_RUNNING',
      message: `it waits until run ${unheldRuns[0]} of task ${instance.taskId} has ended${unheldRuns.length === 1 ? '' : `, or one of ${unheldRuns.length - 1} others`}`,
    };
  if (instance.blocked || instance.waitsFor === 'run')
    return {
      reason: 'WAIT_REASON_SAME_TASK_RUNNING',
      message: `an earlier run of task ${instance.taskId} has not ended`,
    };
  const sleep = explainSleep(instance, now);
  if (sleep !== undefined) return sleep;
  const inMs = Math.max(instance.dueAt - now, 0);
  if (instance.attempts > 0) {
    return {
      reason: 'WAIT_REASON_RETRY_BACKOFF',
      message: `retry ${instance.retryTimes} is due in ${roughDuration(inMs)}`,
      until: instance.dueAt,
    };
  }
  return { reason: 'WAIT_REASON_NOT_DUE', message: `it is due in ${roughDuration(inMs)}`, until: instance.dueAt };
}

function allBlocked(workers: readonly Worker[]): WaitCause {
  const names = workers.slice(0, 20).map(({ identity }) => identity.nodeId);
  return {
    reason: 'WAIT_REASON_WORKERS_BLOCKED',
    message: `a runner blocks the thread of all runners on ${names.join(', ')}; start another worker, restart one that stays blocked, or give the runner a thread of its own (thread: true)`,
  };
}

function allDrained(nodeGroup: string, workers: { identity: { nodeId: string } }[]): WaitCause {
  const ids = [...new Set(workers.map(({ identity }) => identity.nodeId))];
  const named = `${ids.slice(0, 20).join(', ')}${ids.length > 20 ? ' …' : ''}`;
  return {
    reason: 'WAIT_REASON_WORKERS_DRAINED',
    message: `all connected workers of group ${nodeGroup} are drained: ${named}; undrain one tracker with lts node undrain, or start another tracker`,
  };
}

/** Lists the types of the user's runners. Those that workers bring along are named only if there are no others. */
function typesOf(workers: { types: ReadonlySet<string> }[]): string {
  const all = [...new Set(workers.flatMap((worker) => [...worker.types]))];
  const own = all.filter((type) => !Object.values<string>(builtInTypes).includes(type));
  return (own.length > 0 ? own : all).slice(0, 20).join(', ');
}

/** Returns the limit that holds the group, with its value and the number of running jobs. */
export function holdingLimit(group: GroupQueue | undefined, clock: Clock): WaitCause | undefined {
  if (group === undefined) return undefined;
  const { name, gate } = group;
  const executing = busyOf(group);
  const { maxRunning, startsPerSecond } = gate.limits;
  const pausedUntil = timedPauseEnd(gate.limits);
  const running = `${counted(executing, 'task')} of group ${name} ${executing === 1 ? 'runs' : 'run'}`;
  switch (gate.reachedLimit(executing, clock)) {
    case 'maxRunning':
      if (splitPause(gate.limits).isPaused)
        return {
          reason: 'WAIT_REASON_PAUSED',
          message: `group ${name} is paused; "lts queue resume ${name}" lets it start jobs again`,
          ...(pausedUntil && { until: pausedUntil }),
        };
      return {
        reason: 'WAIT_REASON_MAX_RUNNING',
        message: `${running}, its limit max_running is ${maxRunning}; change it with "lts queue limit ${name} --max-running N"`,
      };
    case 'startsPerSecond': {
      const inMs = gate.msToNext(clock);
      return {
        reason: 'WAIT_REASON_START_RATE',
        message: `the limit starts_per_second of group ${name} is ${startsPerSecond}, the next task starts in ${roughDuration(inMs)}; ${running}`,
        until: clock.now() + inMs,
      };
    }
    case undefined:
      return undefined;
  }
}
