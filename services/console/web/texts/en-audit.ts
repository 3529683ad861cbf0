import { counted } from './en-counted.ts';

/** Target and group of an audited change. */
export interface ChangeTarget {
  target: string;
  group: string;
  /** The first tasks of the changed runs, and the number of the runs. Older entries have neither. */
  tasks: readonly string[];
  count: number;
  /** The kind of an entry of the catalog. */
  kind: string;
}

/** Texts of one kind of change: sentences without a subject, and the label in the filter. */
interface ChangeTexts {
  name: string;
  done: (what: ChangeTarget) => string;
  failed: (what: ChangeTarget) => string;
}

const words = (name: string, past: string, base: string, object: (what: ChangeTarget) => string): ChangeTexts => ({
  name,
  done: (what) => `${past} ${object(what)}`,
  failed: (what) => `could not ${base} ${object(what)}`,
});

const ofGroup = (group: string): string => (group === '' ? '' : ` of group ${group}`);
const schedule = ({ target, group }: ChangeTarget): string => `schedule ${target}${ofGroup(group)}`;
const jobs = ({ target, group, tasks, count }: ChangeTarget): string => {
  const names = tasks.join(', ') + (tasks.length === 5 && count > 5 ? ', …' : '');
  if (count > 1) return `${counted(count, 'job')}${ofGroup(group)}: ${names || target}`;
  return names || target ? `job ${names || target}${ofGroup(group)}` : `all jobs that fit${ofGroup(group)}`;
};
const key = ({ target, group }: ChangeTarget): string => `key ${target}${ofGroup(group)}`;
const type = ({ target, group }: ChangeTarget): string => `type ${target}${ofGroup(group)}`;
const kinds: Readonly<Record<string, string>> = { alert: 'alert rule', handler: 'failure handler' };
const node = ({ target, group }: ChangeTarget): string => `node ${target}${ofGroup(group)}`;
const entry = ({ target, kind }: ChangeTarget): string => `${kinds[kind] ?? (kind || 'entry')} ${target}`;
const user = ({ target }: ChangeTarget): string => target;

const timesOf = (count: number): string => (count === 1 ? 'once' : `${count.toLocaleString('en')} times`);

/** English texts of the audit page. */
export const enAudit = {
  changes: {
    CancelJob: words('Cancel a job', 'cancelled', 'cancel', jobs),
    CancelJobs: words('Cancel many jobs', 'cancelled', 'cancel', jobs),
    RetryJobs: words('Run again', 'ran again', 'run again', jobs),
    EraseJobs: words('Erase runs', 'erased', 'erase', jobs),
    DismissFailures: words('Dismiss failures', 'dismissed', 'dismiss', (what) => `the failure of ${jobs(what)}`),
    RunBackoffsNow: words('Retry jobs now', 'ended', 'end', (what) => `the backoff of ${jobs(what)}`),
    RunNow: words('Run a job now', 'moved', 'move', (what) => `${jobs(what)} ahead`),
    SendMessage: words('Send a message', 'sent a message to', 'send a message to', jobs),
    SignalJob: words('Send a signal', 'signalled', 'signal', jobs),
    ChangeWorkflow: words('Approve, reject or change a step', 'decided about', 'decide about', jobs),
    SubmitJob: words('Make a schedule', 'made', 'make', schedule),
    ApplyDefinitions: words(
      'Apply definitions',
      'applied',
      'apply',
      ({ target, group }) => `the definition of ${target}${ofGroup(group)}`,
    ),
    PutSchedule: words('Save a schedule', 'saved', 'save', schedule),
    UpdateSchedule: words('Change a schedule', 'changed', 'change', schedule),
    DismissPeriods: words('Dismiss periods', 'dismissed', 'dismiss', (what) => `periods of ${schedule(what)}`),
    SkipNextTime: words('Skip a time', 'skipped', 'skip', (what) => `the next time of ${schedule(what)}`),
    SuspendSchedule: words('Suspend a schedule', 'suspended', 'suspend', schedule),
    ResumeSchedule: words('Resume a schedule', 'resumed', 'resume', schedule),
    DeleteSchedule: words('Delete a schedule', 'deleted', 'delete', schedule),
    RestoreSchedule: words('Restore a schedule', 'restored', 'restore', schedule),
    TriggerSchedule: words('Run a schedule now', 'ran', 'run', (what) => `${schedule(what)} by hand`),
    TriggerOnNode: words('Run a schedule on a worker', 'ran', 'run', (what) => `${schedule(what)} on a chosen worker`),
    BackfillSchedule: words(
      'Run a past period',
      'ran',
      'run',
      (what) => `${what.count > 0 ? counted(what.count, 'past time') : 'a past period'} of ${schedule(what)}`,
    ),
    SetGroupLimits: words('Set limits', 'set', 'set', ({ group }) => `the limits of group ${group}`),
    SetKeyLimits: words(
      'Set limits of a key',
      'set',
      'set',
      ({ target, group }) => `the limits of key ${target}${ofGroup(group)}`,
    ),
    DrainNode: words('Drain a node', 'drained', 'drain', node),
    UndrainNode: words('Undrain a node', 'let', 'let', (what) => `${node(what)} work again`),
    AckFeedback: words('Acknowledge a result', 'acknowledged', 'acknowledge', ({ target }) => `the result ${target}`),
    ResendFeedback: words('Send results again', 'sent', 'send', ({ target }) => `results again ${target}`.trim()),
    PutCatalogEntry: words('Save a catalog entry', 'saved', 'save', entry),
    DeleteCatalogEntry: words('Delete a catalog entry', 'deleted', 'delete', entry),
    RetireOutbox: words('Retire an outbox', 'retired', 'retire', ({ target }) => `outbox ${target}`),
    AcknowledgeRewind: words('Acknowledge a rewind', 'acknowledged', 'acknowledge', () => 'a rewind of the store'),
    TestChannel: words('Test a channel', 'tested', 'test', ({ target }) => `channel ${target}`),
    RevokeTokens: words('Revoke tokens', 'revoked', 'revoke', ({ target }) => `tokens of ${target}`),
    SetUser: words('Change a person', 'changed', 'change', (what) => `the account of ${user(what)}`),
    DeleteUser: words('Delete a person', 'deleted', 'delete', (what) => `the account of ${user(what)}`),
    ChangePassword: words('Change a password', 'changed', 'change', () => 'the own password'),
    EndSession: words('End a session', 'ended', 'end', () => 'a session'),
    LogIn: words('Log in', 'logged in', 'log in', () => ''),
  } as Readonly<Record<string, ChangeTexts>>,
  /** Sentences for calls that can do several things. */
  changeVariants: {
    UndoDismissal: words('', 'undid', 'undo', (what) => `the dismissal of ${jobs(what)}`),
    UndoSkip: words('', 'undid', 'undo', (what) => `the skip of ${schedule(what)}`),
    Approve: words('', 'approved', 'approve', jobs),
    Reject: words('', 'rejected', 'reject', jobs),
    PauseGroup: words('', 'paused', 'pause', ({ group }) => `group ${group}`),
    ResumeGroup: words('', 'resumed', 'resume', ({ group }) => `group ${group}`),
    PauseKey: words('', 'paused', 'pause', key),
    ResumeKey: words('', 'resumed', 'resume', key),
    PauseType: words('', 'paused', 'pause', type),
    ResumeType: words('', 'resumed', 'resume', type),
    LimitType: words('', 'set', 'set', (what) => `the limits of ${type(what)}`),
  },
  ofOneCause: 'all of one cause',
  changedWhatHint: 'Task id, run id or name',
  flags: { yes: 'yes', no: 'no', none: 'none' },
  submitted: 'Submit jobs',
  didSubmit: (count: number, group: string): string =>
    `submitted ${counted(count, 'job')}${ofGroup(group).replace(' of', ' to')}`,
  didCall: (count: number, method: string): string => `made the call "${method}" ${timesOf(count)}`,
  wasRefused: (count: number, method: string): string => `was refused "${method}" ${timesOf(count)}`,
  before: 'Before',
  after: 'After',
  rawForm: 'Raw',
  /** Names of fields. Others are shown as they are, without underscores. */
  changedFields: {
    cron_expression: 'cron expression',
    ext_params: 'parameters',
    max_retry_times: 'retries',
    execution_timeout: 'time limit',
    max_running: 'jobs at the same time',
    starts_per_second: 'starts per second',
    limit_key: 'key',
    start_within: 'must begin within',
    in_order: 'one after the other',
    clear: 'earlier own limits removed',
    key_max_running: 'jobs at the same time for each key',
    key_starts_per_second: 'starts per second for each key',
    even_starts: 'evenly spaced starts',
    key_in_order: 'one after the other in each key',
    backlog: 'jobs that may wait',
    task_tracker: 'worker',
    due_from: 'due from',
    pause_for: 'duration',
    at_once: 'at the same time',
  } as Readonly<Record<string, string>>,
};
