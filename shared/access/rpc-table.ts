import { type MethodName, pathOf, type ServiceName } from '../grpc/methods.ts';
import type { Role } from './roles.ts';
import type { Rpc, RpcRows } from './rpc-row.ts';

/** Roles that see payloads, parameters, scripts and output: senders and runners know them anyway. */
export const payloadRoles: readonly Role[] = ['submit', 'work', 'inspect'];

/**
 * Timeout of a call that changes up to a thousand jobs. Callers give up after ten seconds, and must learn earlier that
 * no tracker answers.
 */
export const stepTimeoutMs = 8_000;
/** Maximum time for which a request can ask a tracker to delay its answer. */
export const maxWaitMs = 10_000;
/** Maximum time for which GetInstance with `follow_submit` waits for a job that may still be in an outbox. */
export const arrivalWaitMs = 2_000;
/** Timeout of calls with a password. Passwords are checked a few at a time, and each check is slow on purpose. */
const passwordTimeoutMs = 20_000;

/** Roles of clients. They include `work`, because workers add parts to their runs and watch them. */
export const clientRoles: readonly Role[] = ['submit', 'work', 'read'];
export const senderRoles: readonly Role[] = ['submit', 'read'];

const groupScope = { group: 'node_group' } as const;
const ofRun = { group: 'node_group', run: 'instance_id' } as const;
const groupsScope = { group: 'node_group', groups: 'node_groups' } as const;
const sumsScope = { ...groupsScope, list: 'sums' } as const;
const search = { refused: 'in_payloads', forced: 'not_in_output' } as const;
const forAll = (): undefined => undefined;
const groupOfEntry = (entry: { node_group: string }): string => entry.node_group;
const groupOfJob = ({ job }: { job: { node_group: string } | null }): string => job?.node_group ?? '';

const readRow = { roles: ['read'], effect: 'read', route: 'owner' } as const;
const operateRow = { roles: ['operate'], effect: 'change', route: 'owner' } as const;
/** The owner refuses a run of another group. */
const workRow = { roles: ['work'], scope: groupScope, effect: 'upkeep', route: 'owner' } as const;
const signalRow = {
  ...operateRow,
  roles: ['submit', 'operate'],
  scope: ofRun,
  target: ['instance_id', 'task_id'],
} as const;
const readContentRow = { ...readRow, roles: payloadRoles, scope: { run: 'instance_id' } } as const;
const submitRow = { scope: 'jobs', effect: 'submit', route: 'both' } as const;
const changeRunsRow = { ...operateRow, timeoutMs: stepTimeoutMs } as const;
const changeScheduleRow = { ...operateRow, scope: groupScope, target: ['task_id'] } as const;
const administerRow = { roles: ['administer'], scope: 'cluster', route: 'owner' } as const;
/** Calls on the caller's own account. The JobTracker lets only administrators see and change those of others. */
const ownAccountRow = { roles: 'everyone', scope: 'none', route: 'owner', timeoutMs: passwordTimeoutMs } as const;
/** Routes all attempts with one name to one tracker, which counts them. */
const routedByName = { route: { by: 'name' }, timeoutMs: passwordTimeoutMs } as const;

/** The row of each kind narrows these roles. */
const catalogRow = { roles: senderRoles, scope: 'entry', route: 'owner' } as const;
const changeCatalogRow = { ...catalogRow, roles: ['operate'], effect: 'change', target: ['name'] } as const;

/** The methods of the contract. `rpc-row.ts` explains the columns. */
const rows: RpcRows = {
  'JobService/SubmitJob': { ...submitRow, roles: ['submit'] },
  'JobService/SubmitJobs': { ...submitRow, roles: ['submit', 'work'] },
  'JobService/SubmitStream': { ...submitRow, roles: ['submit', 'work'] },
  'JobService/CancelJob': {
    roles: ['submit', 'work', 'operate'],
    // A worker cancels only runs whose ids it has.
    stricter: {
      when: ({ instance_id: id, request_id: requestId }) => id === '' && !requestId,
      roles: ['submit', 'operate'],
      what: 'without an instance_id',
    },
    scope: ofRun,
    effect: 'change',
    target: ['request_id', 'instance_id', 'task_id'],
    route: 'both',
  },
  'JobService/CancelJobs': {
    ...changeRunsRow,
    scope: { ...groupScope, search },
    target: ['task_id'],
    dryRun: 'dry_run',
  },
  'JobService/RetryJobs': {
    ...changeRunsRow,
    scope: { ...ofRun, search },
    target: ['instance_id', 'task_id'],
    dryRun: 'dry_run',
  },
  'JobService/EraseJobs': { ...changeRunsRow, scope: ofRun, target: ['instance_id', 'task_id'], dryRun: 'dry_run' },
  'JobService/ChangeWorkflow': { ...changeRunsRow, scope: ofRun, target: ['instance_id'] },
  'JobService/PreviewStepRetry': { ...changeRunsRow, scope: ofRun, effect: 'read' },
  'JobService/RunNow': { ...operateRow, scope: ofRun, target: ['instance_id'] },
  'JobService/RunBackoffsNow': {
    ...changeRunsRow,
    scope: ofRun,
    target: ['instance_id', 'task_id'],
    dryRun: 'dry_run',
  },
  'JobService/DismissFailures': {
    ...changeRunsRow,
    scope: ofRun,
    target: ['instance_id', 'task_id'],
    dryRun: 'dry_run',
  },
  'JobService/SaveCheckpoint': workRow,
  'JobService/RestKey': workRow,
  'JobService/PlaceShards': workRow,
  'JobService/ReadBatch': workRow,
  'JobService/SaveJournals': workRow,
  'JobService/SaveStream': { ...workRow, route: 'both' },
  'JobService/ReadJournal': readContentRow,
  'JobService/SignalJob': signalRow,
  'JobService/SendMessage': { ...signalRow, idField: 'message_id' },
  'JobService/ListMessages': readContentRow,
  'JobService/Emit': workRow,
  'JobService/ReadFeed': {
    ...readContentRow,
    scope: { ...ofRun, found: ({ node_group: group }) => group },
    waitField: 'wait',
  },
  'JobService/ReadFeeds': { ...readContentRow, scope: groupScope, waitField: 'wait' },

  'ScheduleService/GetSchedule': { ...readRow, roles: senderRoles, scope: groupScope },
  'ScheduleService/ListSchedules': {
    ...readRow,
    roles: senderRoles,
    scope: { ...groupsScope, list: { schedules: groupOfJob } },
  },
  'ScheduleService/PreviewSchedule': { ...readRow, roles: senderRoles, scope: 'none' },
  'ScheduleService/PreviewCalendar': { ...readRow, roles: senderRoles, scope: 'none' },
  'ScheduleService/PreviewTrigger': { ...readRow, roles: senderRoles, scope: groupScope },
  'ScheduleService/ListPeriods': { ...readRow, roles: [...senderRoles, 'operate'], scope: groupScope },
  'ScheduleService/GetRunGrid': { ...readRow, roles: senderRoles, scope: groupScope },
  'ScheduleService/ListScheduleVersions': { ...readRow, roles: senderRoles, scope: groupScope },
  'ScheduleService/ForecastSchedules': { ...readRow, roles: senderRoles, scope: sumsScope },
  'ScheduleService/CompareSchedule': { ...operateRow, scope: groupScope, effect: 'probe' },
  'ScheduleService/UpdateSchedule': {
    ...changeScheduleRow,
    scope: { ...groupScope, job: 'job' },
    idField: 'instance_id',
  },
  // The role submit can replace and cancel the schedules of its groups anyway.
  'ScheduleService/ApplyDefinitions': {
    ...changeRunsRow,
    roles: ['submit', 'operate'],
    scope: { ...groupScope, job: 'jobs' },
    target: ['owner'],
    dryRun: 'dry_run',
    recordsItself: true,
  },
  // Its handler checks the call for each group as one of ApplyDefinitions.
  'ScheduleService/ApplyAll': {
    roles: ['submit', 'operate'],
    scope: 'none',
    effect: 'change',
    target: ['owner'],
    dryRun: 'dry_run',
    recordsItself: true,
    route: 'gateway',
  },
  'ScheduleService/PutSchedule': {
    ...changeRunsRow,
    roles: ['submit', 'operate'],
    scope: { ...groupScope, job: 'job' },
    target: [],
    recordsItself: true,
  },
  'ScheduleService/ListAppliedGroups': {
    ...readRow,
    roles: ['submit', 'operate'],
    scope: { list: { groups: groupOfEntry } },
  },
  'ScheduleService/TriggerSchedule': { ...changeScheduleRow, idField: 'instance_id' },
  'ScheduleService/TriggerOnNode': { ...changeScheduleRow, idField: 'instance_id' },
  'ScheduleService/BackfillSchedule': {
    ...changeScheduleRow,
    idField: 'instance_id',
    dryRun: 'dry_run',
    timeoutMs: stepTimeoutMs,
  },
  'ScheduleService/DismissPeriods': { ...changeScheduleRow, timeoutMs: stepTimeoutMs },
  'ScheduleService/SkipNextTime': changeScheduleRow,
  'ScheduleService/SuspendSchedule': changeScheduleRow,
  'ScheduleService/ResumeSchedule': changeScheduleRow,
  'ScheduleService/DeleteSchedule': { ...changeScheduleRow, roles: ['submit', 'operate'] },
  'ScheduleService/RestoreSchedule': { ...changeScheduleRow, roles: ['submit', 'operate'], timeoutMs: stepTimeoutMs },

  'WorkerService/Work': { roles: ['work'], scope: 'stream', effect: 'upkeep', route: 'both' },
  'TaskService/TakeTasks': { ...workRow, waitField: 'wait', isPoll: true, timeoutMs: 3_000 },
  'TaskService/ExtendTask': workRow,
  'TaskService/EndTask': workRow,
  'TaskService/OpenJournal': { ...workRow, timeoutMs: stepTimeoutMs },
  'TaskService/RecordSteps': { ...workRow, timeoutMs: stepTimeoutMs },
  'TaskService/ExchangeTasks': { ...workRow, isPoll: true, timeoutMs: 3_000 },
  'TaskService/LeaveGroup': { ...workRow, timeoutMs: 1_500 },
  'FeedbackService/WatchFeedback': { roles: ['submit'], scope: 'stream', effect: 'upkeep', route: 'both' },
  'FeedbackService/WatchResults': { roles: clientRoles, scope: 'stream', effect: 'read', route: 'both' },
  'FeedbackService/TakeFeedback': {
    roles: ['submit'],
    scope: { group: 'submit_node_group' },
    effect: 'upkeep',
    route: 'owner',
  },
  'FeedbackService/AckFeedback': {
    roles: ['submit'],
    scope: { group: 'submit_node_group' },
    effect: 'change',
    target: ['feedback_id'],
    route: 'owner',
  },
  'ClusterService/WatchCluster': { roles: 'everyone', scope: 'none', effect: 'read', route: 'both' },
  'ProtocolService/CheckProtocol': {
    roles: 'everyone',
    needsNoToken: true,
    scope: 'none',
    effect: 'read',
    route: 'both',
  },

  'AdminService/GetInstance': {
    ...readRow,
    roles: clientRoles,
    scope: { ...ofRun, found: ({ instance }) => (instance ? groupOfJob(instance) : undefined) },
    waitField: 'wait',
  },
  'AdminService/WatchEnds': { roles: clientRoles, scope: 'stream', effect: 'read', route: 'both' },
  'AdminService/PollRuns': {
    ...readRow,
    roles: clientRoles,
    scope: { groups: 'node_groups', list: { instances: groupOfJob, refusals: forAll } },
    waitField: 'wait',
  },
  'AdminService/ListInstances': {
    ...readRow,
    roles: clientRoles,
    scope: {
      ...groupsScope,
      list: { instances: groupOfJob },
      search,
    },
  },
  'AdminService/ListAttempts': { ...readRow, roles: clientRoles, scope: { run: 'instance_id' } },
  'AdminService/ListLogs': { ...readRow, roles: ['inspect'], scope: { run: 'instance_id' } },
  'AdminService/ExplainInstance': { ...readRow, roles: senderRoles, scope: ofRun },
  'AdminService/ListQueues': { ...readRow, scope: { ...groupScope, list: { queues: groupOfEntry } }, route: 'all' },
  'AdminService/ListNodes': {
    ...readRow,
    roles: ['work', 'read'],
    // Trackers and gateways have no group.
    scope: { run: 'may_run', list: { nodes: (node) => node.node_group || undefined } },
    route: 'all',
  },
  'AdminService/ReportGateway': { ...administerRow, effect: 'upkeep' },
  'AdminService/ReportRelay': { roles: ['submit'], scope: 'none', effect: 'upkeep', route: 'owner' },
  'AdminService/GetCluster': {
    ...readRow,
    scope: {
      list: {
        warnings: (warning) => warning.node_group || undefined,
        drained: forAll,
        holders: forAll,
        owned: forAll,
        repairs: forAll,
        store_warnings: forAll,
        tracker_health: forAll,
        tzdata: forAll,
      },
    },
  },
  'AdminService/ListFeedback': {
    ...readRow,
    scope: {
      group: 'submit_node_group',
      groups: 'submit_node_groups',
      list: {
        entries: ({ result }) => result?.submit_node_group ?? '',
        unclaimed: (entry) => entry.submit_node_group,
      },
    },
  },
  'AdminService/ResendFeedback': { ...operateRow, scope: 'cluster', target: ['submit_node_group'] },
  'AdminService/SetGroupLimits': { ...operateRow, scope: groupScope, target: [] },
  'AdminService/SetKeyLimits': { ...operateRow, scope: groupScope, target: ['limit_key'] },
  'AdminService/ListKeys': { ...readRow, scope: groupScope },
  'AdminService/DrainNode': { ...operateRow, scope: 'node', target: ['node_id'], route: 'node' },
  'AdminService/UndrainNode': { ...operateRow, scope: 'node', target: ['node_id'] },
  'AdminService/ListAudit': {
    ...administerRow,
    scope: { ...groupsScope, list: { entries: groupOfEntry } },
    effect: 'read',
  },
  'AdminService/RecordAudit': { ...administerRow, effect: 'upkeep' },
  'AdminService/RevokeTokens': { ...administerRow, effect: 'access', target: ['token_id', 'name'] },
  'AdminService/ListRevokedTokens': { ...administerRow, effect: 'read' },

  'StatisticsService/GetSeries': { ...readRow, scope: sumsScope },
  'StatisticsService/ListTypes': { ...readRow, scope: sumsScope },
  'StatisticsService/ListFailures': { ...readRow, scope: sumsScope, timeoutMs: 10_000 },
  'StatisticsService/GetRetries': { ...readRow, scope: sumsScope },

  'UserService/LogIn': { ...ownAccountRow, ...routedByName, effect: 'login', needsNoToken: true },
  'UserService/ExchangeIdToken': { ...ownAccountRow, effect: 'login', needsNoToken: true },
  'UserService/RenewSession': { ...ownAccountRow, effect: 'upkeep' },
  'UserService/ChangePassword': { ...ownAccountRow, effect: 'access', target: [] },
  'UserService/ListSessions': { ...ownAccountRow, effect: 'read' },
  'UserService/EndSession': { ...ownAccountRow, effect: 'access', target: ['session_id'] },
  'UserService/SetUser': { ...administerRow, ...routedByName, effect: 'access', target: ['name'] },
  'UserService/DeleteUser': { ...administerRow, ...routedByName, effect: 'access', target: ['name'] },
  'UserService/ListUsers': { ...administerRow, effect: 'read' },

  'CatalogService/ListCatalog': { ...catalogRow, effect: 'read' },
  'CatalogService/GetCatalogEntry': { ...catalogRow, effect: 'read' },
  'CatalogService/PutCatalogEntry': { ...changeCatalogRow, dryRun: 'dry_run' },
  'CatalogService/DeleteCatalogEntry': changeCatalogRow,

  'AlertService/ListProblems': {
    ...readRow,
    scope: { ...groupScope, list: { problems: (problem) => problem.node_group || undefined } },
  },
  'AlertService/ListNotices': { ...readRow, scope: 'cluster' },
  'AlertService/AcknowledgeRewind': { ...operateRow, scope: 'cluster', target: ['subject'] },
  'AlertService/RetireOutbox': { ...operateRow, scope: 'cluster', target: ['name'] },
  'AlertService/TestChannel': { ...administerRow, effect: 'change', target: ['name'], timeoutMs: 15_000 },

  'FailStoreService/ListEntries': { ...readRow, scope: { list: { entries: groupOfEntry } }, route: 'gateway' },
  'FailStoreService/ResendEntries': { ...operateRow, scope: 'cluster', target: ['entry_ids'], route: 'gateway' },
};

/** All rows with their names. */
export const rpcs: readonly Rpc[] = Object.entries(rows).map(
  ([name, row]) => ({ ...row, name, method: name.slice(name.indexOf('/') + 1) }) as Rpc,
);

const byPath = new Map(rpcs.map((rpc) => [pathOf(rpc.name), rpc]));

/** The row of a path such as /lts.v1.JobService/SubmitJob. A path without a row is refused. */
export function rpcAt(path: string): Rpc | undefined {
  return byPath.get(path);
}

/** The row of a method. */
export function rpcNamed(name: MethodName): Rpc {
  return byPath.get(pathOf(name)) as Rpc;
}

/** Whether a tracker may delay its answer. Such a call ends with its caller; a poll would else take tasks for nobody. */
export function mayWait(rpc: Rpc | undefined): boolean {
  return rpc?.waitField !== undefined || rpc?.isPoll === true;
}

/** The service of a method. */
export function serviceOf({ name, method }: Rpc): ServiceName {
  return name.slice(0, -method.length - 1) as ServiceName;
}

/** The full names of the services that a kind of node serves, as health checks and reflection have them. */
export function servedBy(node: 'tracker' | 'gateway'): string[] {
  const served = rpcs.filter(({ route }) => node === 'gateway' || route !== 'gateway');
  return [...new Set(served.map((rpc) => `lts.v1.${serviceOf(rpc)}`))];
}
