import { type MethodName, pathOf, type ServiceName } from '../grpc/methods.js';
import type { Role } from './roles.js';
import type { Rpc, RpcRows } from './rpc-row.js';

/** Roles that see payloads, parameters, scripts and output: senders and runners know them anyway. */
export const seesPayloads: readonly Role[] = ['submit', 'work', 'inspect'];

/**
 * Timeout of a call that changes up to a thousand jobs. Callers give up after ten seconds, and must learn earlier that
 * no tracker answers.
 */
export const stepTimeoutMs = 8_000;
/** Timeout of calls with a password. Passwords are checked a few at a time, and each check is slow on purpose. */
const passwordTimeoutMs = 20_000;

/** Roles of clients. They include `work`, because workers add parts to their runs and watch them. */
const clients = ['submit', 'work', 'read'] as const;
const senders = ['submit', 'read'] as const;

const ofGroup = { group: 'node_group' } as const;
const ofRun = { group: 'node_group', run: 'instance_id' } as const;
const ofGroups = { group: 'node_group', groups: 'node_groups' } as const;
const sums = { ...ofGroups, list: 'sums' } as const;
const groupOfEntry = (entry: { node_group: string }): string => entry.node_group;
const groupOfJob = ({ job }: { job: { node_group: string } | null }): string => job?.node_group ?? '';

const reads = { roles: ['read'], effect: 'read', route: 'owner' } as const;
const operates = { roles: ['operate'], effect: 'change', route: 'owner' } as const;
const submits = { scope: 'jobs', effect: 'submit', route: 'both' } as const;
const changesRuns = { ...operates, timeoutMs: stepTimeoutMs } as const;
const changesSchedule = { ...operates, scope: ofGroup, target: ['task_id'] } as const;
const administers = { roles: ['administer'], scope: 'cluster', route: 'owner' } as const;
/** Calls on the caller's own account. The JobTracker lets only administrators see and change those of others. */
const ofSelf = { roles: 'everyone', scope: 'none', route: 'owner', timeoutMs: passwordTimeoutMs } as const;
/** Routes all attempts with one name to one tracker, which counts them. */
const byName = { route: { by: 'name' }, timeoutMs: passwordTimeoutMs } as const;

/** The methods of the contract. `rpc-row.ts` explains the columns. */
const rows: RpcRows = {
  'JobService/SubmitJob': { ...submits, roles: ['submit'] },
  'JobService/SubmitJobs': { ...submits, roles: ['submit', 'work'] },
  'JobService/SubmitStream': { ...submits, roles: ['submit', 'work'] },
  'JobService/CancelJob': {
    roles: ['submit', 'work', 'operate'],
    // A cancel by task also ends a schedule.
    stricter: {
      when: ({ instance_id: id }) => id === '',
      roles: ['submit', 'operate'],
      what: 'without an instance_id',
    },
    scope: ofRun,
    effect: 'change',
    target: ['instance_id', 'task_id'],
    route: 'both',
  },
  'JobService/CancelJobs': { ...changesRuns, scope: ofGroup, target: [], dryRun: 'dry_run' },
  'JobService/RetryJobs': { ...changesRuns, scope: ofRun, target: ['instance_id', 'task_id'], dryRun: 'dry_run' },
  'JobService/ChangeWorkflow': { ...changesRuns, scope: ofRun, target: ['instance_id'] },

  'ScheduleService/GetSchedule': { ...reads, roles: senders, scope: ofGroup },
  'ScheduleService/ListSchedules': {
    ...reads,
    roles: senders,
    scope: { ...ofGroups, list: { schedules: groupOfJob } },
  },
  'ScheduleService/PreviewSchedule': { ...reads, roles: senders, scope: 'none' },
  'ScheduleService/ListScheduleVersions': { ...reads, roles: senders, scope: ofGroup },
  'ScheduleService/ForecastSchedules': { ...reads, roles: senders, scope: sums },
  'ScheduleService/CompareSchedule': { ...operates, scope: ofGroup, effect: 'probe' },
  'ScheduleService/UpdateSchedule': { ...changesSchedule, scope: { ...ofGroup, job: 'job' }, idField: 'instance_id' },
  'ScheduleService/TriggerSchedule': { ...changesSchedule, idField: 'instance_id' },
  'ScheduleService/BackfillSchedule': { ...changesSchedule, idField: 'instance_id', dryRun: 'dry_run' },
  'ScheduleService/SuspendSchedule': changesSchedule,
  'ScheduleService/ResumeSchedule': changesSchedule,
  'ScheduleService/DeleteSchedule': changesSchedule,

  'WorkerService/Work': { roles: ['work'], scope: 'stream', effect: 'upkeep', route: 'tracker' },
  'FeedbackService/WatchFeedback': { roles: ['submit'], scope: 'stream', effect: 'upkeep', route: 'both' },
  'ClusterService/WatchCluster': { roles: 'everyone', scope: 'none', effect: 'read', route: 'tracker' },

  'AdminService/GetInstance': { ...reads, roles: clients, scope: ofRun, waitField: 'wait' },
  'AdminService/ListInstances': {
    ...reads,
    roles: clients,
    scope: {
      ...ofGroups,
      list: { instances: groupOfJob },
      search: { refused: 'in_payloads', forced: 'not_in_output' },
    },
  },
  'AdminService/ListAttempts': { ...reads, roles: senders, scope: { run: 'instance_id' } },
  'AdminService/ListLogs': { ...reads, roles: ['inspect'], scope: { run: 'instance_id' } },
  'AdminService/ExplainInstance': { ...reads, roles: senders, scope: ofRun },
  'AdminService/ListQueues': { ...reads, scope: { ...ofGroup, list: { queues: groupOfEntry } }, route: 'all' },
  'AdminService/ListNodes': {
    ...reads,
    roles: ['work', 'read'],
    // Trackers and gateways have no group.
    scope: { run: 'may_run', list: { nodes: (node) => node.node_group || undefined } },
    route: 'all',
  },
  'AdminService/GetCluster': { ...reads, scope: 'none' },
  'AdminService/ListFeedback': {
    ...reads,
    scope: {
      group: 'submit_node_group',
      groups: 'submit_node_groups',
      list: {
        entries: ({ result }) => result?.submit_node_group ?? '',
        unclaimed: (entry) => entry.submit_node_group,
      },
    },
  },
  'AdminService/ResendFeedback': { ...operates, scope: 'cluster', target: ['submit_node_group'] },
  'AdminService/SetGroupLimits': { ...operates, scope: ofGroup, target: [] },
  'AdminService/DrainNode': { ...operates, scope: 'cluster', target: ['node_id'], route: 'node' },
  'AdminService/UndrainNode': { ...operates, scope: 'cluster', target: ['node_id'] },
  'AdminService/ListAudit': { ...administers, scope: { ...ofGroups, list: { entries: groupOfEntry } }, effect: 'read' },
  'AdminService/RecordAudit': { ...administers, effect: 'upkeep' },
  'AdminService/RevokeTokens': { ...administers, effect: 'access', target: ['token_id', 'name'] },
  'AdminService/ListRevokedTokens': { ...administers, effect: 'read' },

  'StatisticsService/GetSeries': { ...reads, scope: sums },
  'StatisticsService/ListTypes': { ...reads, scope: sums },
  'StatisticsService/ListFailures': { ...reads, scope: sums },
  'StatisticsService/GetRetries': { ...reads, scope: sums },

  'UserService/LogIn': { ...ofSelf, ...byName, effect: 'login', needsNoToken: true },
  'UserService/ExchangeIdToken': { ...ofSelf, effect: 'login', needsNoToken: true },
  'UserService/RenewSession': { ...ofSelf, effect: 'upkeep' },
  'UserService/ChangePassword': { ...ofSelf, effect: 'access', target: [] },
  'UserService/ListSessions': { ...ofSelf, effect: 'read' },
  'UserService/EndSession': { ...ofSelf, effect: 'access', target: ['session_id'] },
  'UserService/SetUser': { ...administers, ...byName, effect: 'access', target: ['name'] },
  'UserService/DeleteUser': { ...administers, ...byName, effect: 'access', target: ['name'] },
  'UserService/ListUsers': { ...administers, effect: 'read' },

  'FailStoreService/ListEntries': { ...reads, scope: { list: { entries: groupOfEntry } }, route: 'gateway' },
  'FailStoreService/ResendEntries': { ...operates, scope: 'cluster', target: ['entry_ids'], route: 'gateway' },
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

/** The service of a method. */
export function serviceOf({ name, method }: Rpc): ServiceName {
  return name.slice(0, -method.length - 1) as ServiceName;
}

/** The full names of the services that a kind of node serves, as health checks and reflection have them. */
export function servedBy(node: 'tracker' | 'gateway'): string[] {
  const other = node === 'tracker' ? 'gateway' : 'tracker';
  return [...new Set(rpcs.flatMap((rpc) => (rpc.route === other ? [] : [`lts.v1.${serviceOf(rpc)}`])))];
}
