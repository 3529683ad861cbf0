import type { UntypedHandleCall } from '@grpc/grpc-js';
import { originOf } from '../../../shared/access/passed-caller.ts';
import { maxWaitMs } from '../../../shared/access/rpc-table.ts';
import type { EndTaskRequest__Output } from '../../../shared/grpc/generated/lts/v1/EndTaskRequest.ts';
import type { ExchangeTasksRequest__Output } from '../../../shared/grpc/generated/lts/v1/ExchangeTasksRequest.ts';
import type { TakeTasksRequest__Output } from '../../../shared/grpc/generated/lts/v1/TakeTasksRequest.ts';
import { callerLeft, type Handlers } from '../../../shared/grpc/handlers.ts';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.ts';
import { isId } from '../../../shared/ids.ts';
import { refuse, requestTime, shortText, texts, whole } from '../../../shared/job/field-checks.ts';
import { groupCheck, instanceIdCheck } from '../../../shared/job/job-names.ts';
import { resourcesCheck } from '../../../shared/job/resources.ts';
import { maxSleepMs } from '../../../shared/job/run-state.ts';
import {
  type AttemptName,
  type AttemptReport,
  endTask,
  extendTask,
  partitionOf,
} from '../core/complete/polled-attempts.ts';
import { reportedOutcomes } from '../core/complete/reported-end.ts';
import { checkTypeRules } from '../core/dispatch/declared-types.ts';
import {
  maxPolledTasks,
  type Polled,
  type PollingWorkers,
  type PollRequest,
} from '../core/dispatch/polling/polling-workers.ts';
import type { Ownership } from '../core/ownership/ownership.ts';
import { type PolledJournalDeps, PolledJournals } from '../features/durable-steps/polled-journals.ts';
import type { Releases } from '../operations/statistics/releases.ts';
import { exchangeTasks, type Reports } from './exchange-tasks.ts';
import { pageSize } from '../../../shared/grpc/pages.ts';

export type TaskDeps = PolledJournalDeps & {
  pollers: PollingWorkers;
  ownership: Ownership;
  releases: Releases;
};

type PollCall = Parameters<typeof originOf>[0] & Parameters<typeof callerLeft>[0];

const leaseMs = { min: 5_000, usual: 60_000, max: 12 * 3_600_000 };
const maxLogLines = 1_000;

/** Serves TaskService. Jobs leave as their bytes. */
export function taskService(handlers: Handlers, deps: TaskDeps): Record<string, UntypedHandleCall> {
  const take = async (request: TakeTasksRequest__Output, call: PollCall): Promise<Polled> => {
    const poll = checkPoll(request);
    deps.ownership.require(poll.node_group);
    deps.releases.seen(poll.node_group, poll.release);
    return deps.pollers.take(poll, originOf(call).address, callerLeft(call));
  };
  const journals = new PolledJournals(deps);
  const reports: Reports = {
    ExtendTask: async (request) => {
      checkReport(request);
      return { stop: await extendTask(deps, request) };
    },
    EndTask: async (request) => {
      checkReport(request);
      checkEnd(request);
      return { was_over: await endTask(deps, request) };
    },
  };
  return {
    ...unaryHandlers<'TaskService', 'TakeTasks' | 'ExchangeTasks'>(handlers, {
      ...reports,
      OpenJournal: (request) => journals.open(checkAttempt(request)),
      RecordSteps: (request) => journals.record(checkAttempt(request)),
      LeaveGroup: (request) => {
        checkNode(request);
        instanceIdCheck(request.process_id, 'process_id');
        deps.ownership.require(request.node_group);
        deps.pollers.leave(request);
        return {};
      },
    }),
    TakeTasks: handlers.unary<TakeTasksRequest__Output, object>((request, call) =>
      take(withoutHeld(request), call),
    ) as UntypedHandleCall,
    ExchangeTasks: handlers.unary<ExchangeTasksRequest__Output, object>((request, call) => {
      checkNode(request);
      // The gateway finds the owner only by an error of the whole call.
      partitionOf(deps, request);
      return exchangeTasks(request, reports, (poll) => take(poll, call), deps.clock);
    }) as UntypedHandleCall,
  };
}

function checkNode({ node_group: group, node_id: nodeId }: Pick<AttemptReport, 'node_group' | 'node_id'>): void {
  groupCheck(group, 'node_group');
  if (nodeId === '') refuse('node_id', nodeId, 'give a name that is unique in the group');
  shortText(nodeId, 'node_id');
}

function withoutHeld(poll: TakeTasksRequest__Output): TakeTasksRequest__Output {
  if (poll.held !== undefined) refuse('held', poll.held, 'give it only in ExchangeTasks');
  return poll;
}

function checkPoll(request: TakeTasksRequest__Output): PollRequest {
  const { types, max_tasks: maxTasks, lease, held } = request;
  const wait = pageSize(request.wait ?? maxWaitMs, 0, maxWaitMs, 'wait');
  const poll = {
    ...request,
    max_tasks: held === undefined ? maxTasks || 1 : maxTasks,
    wait,
    lease: lease || leaseMs.usual,
  };
  checkNode(poll);
  // A caller that took any type would also get scripts and waits, and report them as done.
  if (types.length === 0) refuse('types', types, 'name the job types that this worker runs');
  texts(1_000)(types, 'types');
  checkTypeRules(poll.type_rules, types);
  texts(100)(poll.tags, 'tags');
  resourcesCheck(poll.resources, 'resources');
  for (const name of ['release', 'host', 'version'] as const) shortText(poll[name], name);
  instanceIdCheck(poll.process_id, 'process_id');
  whole(0, maxPolledTasks, '')(poll.max_tasks, 'max_tasks');
  if (held !== undefined) whole(0, maxPolledTasks, '')(held, 'held');
  whole(leaseMs.min, leaseMs.max, ' (milliseconds), which is 5 seconds to 12 hours')(poll.lease, 'lease');
  return poll;
}

function checkAttempt<T extends AttemptName>(report: T): T {
  checkNode(report);
  if (!isId(report.instance_id)) refuse('instance_id', report.instance_id, 'use that of the task');
  if (report.attempt < 1) refuse('attempt', report.attempt, 'use that of the task');
  whole(1, Number.MAX_SAFE_INTEGER, ', that of the task')(report.fencing_token, 'fencing_token');
  return report;
}

function checkReport(report: AttemptReport): void {
  checkAttempt(report);
  if (report.logs.length > maxLogLines) refuse('logs', report.logs, 'send at most 1,000 lines in one call');
}

function checkEnd(end: EndTaskRequest__Output): void {
  const { outcome, delay, retry_at: retryAt, not_begun: notBegun, ran_for: ranMs = 0 } = end;
  whole(0, Number.MAX_SAFE_INTEGER, ' (milliseconds)')(ranMs, 'ran_for');
  if (!reportedOutcomes.has(outcome))
    refuse('outcome', outcome, `give one of ${[...reportedOutcomes.values()].join(', ')}`);
  whole(0, maxSleepMs, ' (milliseconds)')(delay, 'delay');
  requestTime(retryAt, 'retry_at');
  if (delay > 0 && retryAt > 0) refuse('retry_at', retryAt, 'the request has a delay; give only one');
  if (notBegun && outcome !== 'ATTEMPT_OUTCOME_INTERRUPTED') refuse('not_begun', true, 'give it only with INTERRUPTED');
}
