import { status } from '@grpc/grpc-js';
import { newId } from '../../../../shared/ids.ts';
import { refused, type RequestCase, type RequestRpc, taken } from './request-case.ts';
import { alertRpcs } from './alert-cases.ts';
import { definitionRpcs } from './definition-cases.ts';
import { feedRpcs } from './feed-cases.ts';
import { keyRpcs } from './key-cases.ts';
import { runStateRpcs } from './run-state-cases.ts';
import { statisticsRpcs } from './statistics-cases.ts';
import { taskRpcs } from './task-cases.ts';

/** Node id of a worker that is connected during the tests. */
export const worker = 'worker-to-drain';

/** A schedule that exists during the tests. */
export const yearly = { task_id: 'yearly', node_group: 'hostile', cron_expression: '0 0 1 1 *' };

const job = { task_id: 'valid', node_group: 'hostile' };
const yearlyName = { task_id: 'yearly', node_group: 'hostile' };
const unknownId = newId();
/** A run that waits, in a group whose runs no other case cancels. */
const hurried = { instance_id: newId(), node_group: 'hurried' };
const future = 'ffffffff-ffff-7000-8000-000000000000';
/** The end of the year 9999. */
const lastTime = 253_402_300_799_999;
const ancient = '00000000-0000-7000-8000-000000000000';

const missing = (name: string, request: object): RequestCase => ({
  name,
  request,
  code: status.NOT_FOUND,
  reason: 'INSTANCE_NOT_FOUND',
  says: /there is no|has no/,
});

const badJob = (name: string, fields: object, says: RegExp, reason?: string): RequestCase =>
  refused(name, { job: { ...job, ...fields } }, says, reason);

/** Values directly inside and outside each limit of job.proto. */
const jobCases: RequestCase[] = [
  refused('nothing', {}, /node_group is ""/),
  badJob('a schedule without task_id', { task_id: '', cron_expression: '@daily' }, /task_id is ""/),
  badJob('a task_id of 1,001 bytes', { task_id: 'x'.repeat(1_001) }, /task_id is "x{100}…"/),
  badJob('a task_id with a space in front', { task_id: ' x' }, /task_id is " x"/),
  badJob('a task_id with a line break', { task_id: 'a\nb' }, /task_id is "a\\nb"/),
  badJob('no node_group', { node_group: '' }, /node_group is ""/),
  badJob('a node_group of 65 characters', { node_group: 'g'.repeat(65) }, /node_group is "g{65}"/),
  badJob('a node_group that is a path', { node_group: '../other' }, /node_group/),
  badJob('a type of 129 characters', { type: 't'.repeat(129) }, /type is/),
  badJob(
    'a payload of 1 MiB and a byte',
    { payload: Buffer.alloc(1024 * 1024 + 1) },
    /payload is "?1048577 bytes long/,
  ),
  badJob(
    '65 ext_params',
    { ext_params: Object.fromEntries(Array.from({ length: 65 }, (_, n) => [`k${n}`, 'v'])) },
    /ext_params/,
  ),
  badJob('an ext_params key of 129 bytes', { ext_params: { ['k'.repeat(129)]: 'v' } }, /ext_params/),
  badJob('an ext_params value of 8,193 bytes', { ext_params: { k: 'v'.repeat(8_193) } }, /ext_params/),
  badJob('a negative trigger_time', { trigger_time: -1 }, /trigger_time is -1/),
  badJob('1,001 retries', { max_retry_times: 1_001 }, /max_retry_times is 1001/),
  badJob(
    'a negative retry delay',
    { retry_policy: { law: 'RETRY_LAW_FIXED', delay: -1 } },
    /retry_policy\.delay is -1/,
  ),
  badJob('a jitter that is no number', { retry_policy: { jitter: Number.NaN } }, /retry_policy\.jitter is NaN/),
  badJob('a negative need', { placement: { resources: { gpu: '-1' } } }, /placement\.resources\.gpu is "-1"/),
  badJob('an empty retry list', { retry_policy: { law: 'RETRY_LAW_LIST' } }, /retry_policy\.delays/),
  badJob(
    '101 retry delays',
    { retry_policy: { law: 'RETRY_LAW_LIST', delays: Array.from({ length: 101 }, () => 1) } },
    /retry_policy\.delays/,
  ),
  badJob('a limit_key of 129 characters', { limit_key: 'k'.repeat(129) }, /limit_key is/),
  badJob('a start_within of more than a year', { start_within: 367 * 86_400_000 }, /start_within is/),
  badJob('an execution_timeout of more than a year', { execution_timeout: 367 * 86_400_000 }, /execution_timeout is/),
  badJob('max_lost 0', { max_lost: 0 }, /max_lost is 0/),
  badJob('feedback for nobody', { need_feedback: true }, /submit_node_group/),
  badJob('a submit_node_group that is a path', { submit_node_group: '../x' }, /submit_node_group is "\.\.\/x"/),
  badJob('an instance_id that is none', { instance_id: 'x' }, /instance_id is "x"/),
  badJob('an instance_id in upper case', { instance_id: newId().toUpperCase() }, /instance_id/),
  badJob('an instance_id from the future', { instance_id: future }, /future/),
  badJob('an instance_id older than the retention', { instance_id: ancient }, /retention/),
  badJob('a cron expression of 257 characters', { cron_expression: '*'.repeat(257) }, /cron_expression is "\*{100}…"/),
  badJob('a cron expression that is none', { cron_expression: 'every monday' }, /every monday/, 'CRON_INVALID'),
  badJob(
    'a cron expression that can be read in two ways',
    { cron_expression: '0 0 3 * * 1' },
    /0 0 3 \? \* 1.*QUARTZ.*UNIX/,
    'CRON_INVALID',
  ),
  badJob('a cron expression that never fires', { cron_expression: '0 0 30 2 *' }, /0 0 30 2 \*.*never fires/),
  badJob(
    '6 fields as UNIX',
    { cron_expression: '0 0 3 * * ?', cron_dialect: 'CRON_DIALECT_UNIX' },
    /UNIX has 5 fields/,
    'CRON_INVALID',
  ),
  badJob('a time zone that is none', { cron_expression: '@daily', time_zone: 'Europe/Atlantis' }, /Europe\/Atlantis/),
  badJob('a time zone that is a path', { cron_expression: '@daily', time_zone: '../../etc/passwd\0' }, /time_zone is/),
  badJob(
    'a dialect without an expression',
    { cron_dialect: 'CRON_DIALECT_UNIX' },
    /cron_dialect is CRON_DIALECT_UNIX without cron_expression/,
  ),
  badJob('cron and interval', { cron_expression: '@daily', repeat_interval: 1_000 }, /repeat_interval 1000/),
  badJob(
    'an interval with no runs',
    { repeat_interval: 1_000, repeat_count: 0 },
    /repeat_interval is 1000 and repeat_count is 0 or left out/,
  ),
  badJob('a negative interval', { repeat_interval: -1, repeat_count: 1 }, /repeat_interval is -1/),
  badJob('a repeat_count of -2', { repeat_interval: 1_000, repeat_count: -2 }, /repeat_count is -2/),
  badJob(
    'a misfire threshold below 0',
    { cron_expression: '@daily', misfire_policy: { threshold: -1 } },
    /misfire_policy\.threshold is -1/,
  ),
  badJob(
    '1,001 of the newest',
    { cron_expression: '@daily', misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL', newest: 1_001 } },
    /misfire_policy\.newest is 1001/,
  ),
  badJob(
    '1,001 in the queue',
    { cron_expression: '@daily', blocking_policy: { strategy: 'BLOCKING_STRATEGY_SERIAL', limit: 1_001 } },
    /blocking_policy\.limit is 1001/,
  ),
  badJob(
    'CONCURRENT that relies on the run before',
    { cron_expression: '@daily', blocking_policy: { strategy: 'BLOCKING_STRATEGY_CONCURRENT' } },
    /CONCURRENT while rely_on_prev_cycle is true/,
  ),
  badJob(
    'an end before the start',
    { cron_expression: '@daily', start_time: 2_000_000_000_000, end_time: 1_000 },
    /end_time is 1000/,
  ),
  badJob(
    'a window that begins at 25:00',
    { repeat_interval: 60_000, daily_window: { from: '25:00', to: '26:00' } },
    /daily_window\.from is "25:00"/,
  ),
  badJob('a window without its end', { repeat_interval: 60_000, daily_window: { from: '09:00' } }, /daily_window\.to/),
  badJob(
    'a weekday 8',
    { repeat_interval: 60_000, daily_window: { from: '09:00', to: '10:00', weekdays: [8] } },
    /daily_window\.weekdays\[0\] is 8/,
  ),
  taken('a schedule with all its fields at their limits', {
    job: {
      ...job,
      task_id: 'schedule-at-the-limits',
      cron_expression: `0 0 0 1 1 ? ${'2099'.padStart(244)}`,
      cron_dialect: 'CRON_DIALECT_QUARTZ',
      time_zone: 'America/Argentina/ComodRivadavia',
      dst_gap: 'DST_GAP_POLICY_RUN_BEFORE',
      dst_overlap: 'DST_OVERLAP_POLICY_BOTH',
      rely_on_prev_cycle: false,
      misfire_policy: {
        action: 'MISFIRE_ACTION_FIRE_ALL',
        threshold: 366 * 86_400_000,
        newest: 1_000,
        window: 366 * 86_400_000,
      },
      blocking_policy: { strategy: 'BLOCKING_STRATEGY_CONCURRENT', limit: 1_000 },
      end_time: lastTime,
    },
  }),
  taken('a repeat with its fields at their limits', {
    job: {
      ...job,
      task_id: 'repeat-at-the-limits',
      repeat_interval: 366 * 86_400_000,
      repeat_count: 2 ** 31 - 1,
      trigger_time: 4_000_000_000_000,
      start_time: 4_000_000_000_000,
    },
  }),
  taken('all at their limits', {
    job: {
      task_id: 'x'.repeat(1_000),
      node_group: 'g'.repeat(64),
      type: 't'.repeat(128),
      content_type: 'c'.repeat(128),
      payload: Buffer.alloc(1024 * 1024),
      ext_params: Object.fromEntries(
        Array.from({ length: 64 }, (_, n) => [String(n).padEnd(128, 'k'), 'v'.repeat(8_192)]),
      ),
      priority: -(2 ** 31),
      trigger_time: lastTime,
      max_retry_times: 1_000,
      retry_policy: { law: 'RETRY_LAW_LIST', delays: Array.from({ length: 100 }, () => 366 * 86_400_000) },
      need_feedback: true,
      submit_node_group: 's'.repeat(64),
      execution_timeout: 366 * 86_400_000,
      on_worker_loss: 'ON_WORKER_LOSS_FAIL',
      max_lost: 1_000,
    },
  }),
];

const badTargets: RequestCase[] = [
  refused('nothing', {}, /instance_id/),
  refused(
    'an instance_id that is none',
    { instance_id: '../../etc/passwd' },
    /instance_id is "\.\.\/\.\.\/etc\/passwd"/,
  ),
  missing('an unknown instance_id', { instance_id: unknownId }),
  missing('an unknown task', { task_id: 'nobody', node_group: 'hostile' }),
  refused('a task without its group', { task_id: 'valid' }, /node_group/),
];

const target = (id: string): object => ({ instance_id: id });

const noSchedule = (name: string, request: object): RequestCase => ({
  name,
  request,
  code: status.NOT_FOUND,
  reason: 'NOT_FOUND',
  says: /no.*schedule/,
});

const badNames: RequestCase[] = [
  refused('nothing', {}, /node_group is ""|task_id is ""/),
  refused('no task_id', { node_group: 'hostile' }, /task_id is ""/),
  refused('no node_group', { task_id: 'yearly' }, /node_group is ""/),
  refused('a task_id of 1,001 bytes', { task_id: 'x'.repeat(1_001), node_group: 'hostile' }, /task_id is "x{100}…"/),
  refused('a node_group that is a path', { task_id: 'x', node_group: '../other' }, /node_group is "\.\.\/other"/),
  noSchedule('an unknown task', { task_id: 'nobody', node_group: 'hostile' }),
  noSchedule('an unknown group', { task_id: 'yearly', node_group: 'nobody' }),
  noSchedule('a job that is no schedule', { task_id: 'known', node_group: 'hostile' }),
];

/** All RPCs with one request. */
export const requestRpcs: Record<string, RequestRpc> = {
  'JobService/SubmitJob': { type: 'SubmitJobRequest', valid: () => ({ job }), cases: jobCases },
  'JobService/SubmitJobs': {
    type: 'SubmitJobsRequest',
    valid: () => ({ jobs: [job] }),
    cases: [
      refused('nothing', {}, /jobs has 0 entries/),
      refused('1,001 jobs', { jobs: Array.from({ length: 1_001 }, () => job) }, /jobs has 1001 entries/),
      taken('1,000 jobs', { jobs: Array.from({ length: 1_000 }, (_, n) => ({ ...job, task_id: `many-${n}` })) }),
    ],
  },
  'JobService/CancelJob': {
    type: 'CancelJobRequest',
    valid: (id) => ({ instance_id: id, node_group: 'hostile' }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('no instance and no task', { node_group: 'hostile' }, /instance_id/),
      refused('an instance_id that is none', { instance_id: 'x', node_group: 'hostile' }, /instance_id is "x"/),
      refused('a task_id that none can have', { task_id: 'x'.repeat(1_001), node_group: 'hostile' }, /task_id is/),
      refused('a node_group of 65 characters', { task_id: 'x', node_group: 'g'.repeat(65) }, /node_group is/),
      missing('an unknown instance', { instance_id: unknownId, node_group: 'hostile' }),
      missing('an unknown task', { task_id: 'nobody', node_group: 'hostile' }),
      missing('an unknown group', { task_id: 'valid', node_group: 'nobody' }),
    ],
  },
  'JobService/CancelJobs': {
    type: 'CancelJobsRequest',
    // Uses a separate group, since an empty type selects all its jobs.
    valid: () => ({ node_group: 'cancelled', type: 'none' }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused(
        'a state that is over',
        { node_group: 'hostile', states: ['INSTANCE_STATE_FAILED'] },
        /states has "FAILED"/,
      ),
      refused('a negative page_size', { node_group: 'hostile', page_size: -1 }, /page_size is -1/),
      taken('a page_size of 1,001', { node_group: 'hostile', page_size: 1_001 }),
      refused('a page_token that is none', { node_group: 'hostile', page_token: 'x\0' }, /page_token is not from/),
      taken('an unknown group', { node_group: 'nobody' }),
    ],
  },
  'JobService/DismissFailures': {
    type: 'DismissFailuresRequest',
    valid: () => ({ node_group: 'hostile', type: 'none' }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('neither an instance_id nor a filter', { node_group: 'hostile' }, /give either/),
      refused('a long note', { node_group: 'hostile', type: 'x', note: 'n'.repeat(1_001) }, /at most 1,000/),
      refused('a made-up token', { node_group: 'hostile', type: 'x', page_token: 'x' }, /page_token/),
    ],
  },
  'JobService/RunBackoffsNow': {
    type: 'RunBackoffsNowRequest',
    valid: () => ({ node_group: 'hostile', type: 'none' }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('an instance_id and a filter', { instance_id: unknownId, node_group: 'hostile', type: 'x' }, /leave out/),
      refused('a made-up token', { node_group: 'hostile', page_token: 'x' }, /page_token/),
    ],
  },
  'JobService/EraseJobs': {
    type: 'EraseJobsRequest',
    valid: () => ({ node_group: 'hostile', type: 'none' }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('neither an instance_id nor a filter', { node_group: 'hostile' }, /give either/),
      refused(
        'an instance_id and a filter',
        { instance_id: unknownId, node_group: 'hostile', type: 'x' },
        /give either/,
      ),
      refused('a live state', { node_group: 'hostile', states: ['INSTANCE_STATE_READY'] }, /states has "READY"/),
      refused('a page_token that is none', { node_group: 'hostile', page_token: 'x' }, /page_token is "x/),
      missing('an unknown instance', { instance_id: unknownId, node_group: 'hostile' }),
    ],
  },
  'JobService/RetryJobs': {
    type: 'RetryJobsRequest',
    valid: () => ({ node_group: 'hostile', type: 'none' }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('neither an instance_id nor a filter', { node_group: 'hostile' }, /give instance_id, or say which jobs/),
      refused('an instance_id that is none', { instance_id: 'x', node_group: 'hostile' }, /instance_id is "x"/),
      refused('an instance_id and a filter', { instance_id: unknownId, node_group: 'hostile', type: 'x' }, /leave out/),
      refused('a task_id that none can have', { task_id: 'x'.repeat(1_001), node_group: 'hostile' }, /task_id is/),
      refused(
        'a state that is not final',
        { node_group: 'hostile', states: ['INSTANCE_STATE_READY'] },
        /states has "READY"/,
      ),
      refused(
        'an end before the beginning',
        { node_group: 'hostile', ended_from: 2, ended_before: 1 },
        /ended_from is 2/,
      ),
      taken('a page_size of 1,001', { node_group: 'hostile', type: 'none', page_size: 1_001 }),
      refused('a page_token that is none', { node_group: 'hostile', page_token: 'x\0' }, /page_token is "x/),
      refused('too large a payload', { node_group: 'hostile', payload: Buffer.alloc(1_048_577) }, /payload is/),
      missing('an unknown instance', { instance_id: unknownId, node_group: 'hostile' }),
      taken('an unknown group', { node_group: 'nobody', type: 'none' }),
    ],
  },
  'JobService/PreviewStepRetry': {
    type: 'PreviewStepRetryRequest',
    valid: (id) => ({ instance_id: id, node_group: 'hostile', step: 'a' }),
    // The instance is no workflow.
    code: status.INVALID_ARGUMENT,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      missing('an unknown instance', { instance_id: unknownId, node_group: 'hostile', step: 'a' }),
    ],
  },
  'JobService/ChangeWorkflow': {
    type: 'ChangeWorkflowRequest',
    valid: (id) => ({ instance_id: id, node_group: 'hostile', change: 'WORKFLOW_CHANGE_HOLD' }),
    // The instance is no workflow.
    code: status.INVALID_ARGUMENT,
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('an instance_id that is none', { instance_id: 'x', node_group: 'hostile' }, /instance_id is "x"/),
      refused('no change', { instance_id: unknownId, node_group: 'hostile' }, /change is missing/),
      refused(
        'a step for a change of the run',
        { instance_id: unknownId, node_group: 'hostile', change: 'WORKFLOW_CHANGE_HOLD', step: 'a' },
        /step is "a"/,
      ),
      missing('an unknown instance', {
        ...{ instance_id: unknownId, node_group: 'hostile' },
        change: 'WORKFLOW_CHANGE_RELEASE',
      }),
    ],
  },
  'JobService/RunNow': {
    type: 'RunNowRequest',
    valid: () => hurried,
    needs: { ...hurried, task_id: 'waits' },
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('an instance_id that is none', { instance_id: 'x', node_group: 'hostile' }, /instance_id is "x"/),
      missing('an unknown instance', { instance_id: unknownId, node_group: 'hostile' }),
    ],
  },
  'ScheduleService/GetSchedule': {
    type: 'GetScheduleRequest',
    valid: () => yearlyName,
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/ListSchedules': {
    type: 'ListSchedulesRequest',
    valid: () => ({ node_group: 'hostile' }),
    cases: [
      taken('nothing', {}),
      refused('a negative page_size', { page_size: -1 }, /page_size is -1/),
      taken('a page_size of 1,001', { page_size: 1_001 }),
      refused(
        'a page_token that is none',
        { page_token: "'; DROP TABLE schedule" },
        /page_token is "'; DROP TABLE schedule"/,
      ),
      refused('a node_group that is a path', { node_group: '../other' }, /node_group is "\.\.\/other"/),
    ],
  },
  'ScheduleService/SuspendSchedule': {
    type: 'SuspendScheduleRequest',
    valid: () => yearlyName,
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/ResumeSchedule': {
    type: 'ResumeScheduleRequest',
    valid: () => yearlyName,
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/DeleteSchedule': {
    type: 'DeleteScheduleRequest',
    valid: () => yearlyName,
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/TriggerOnNode': {
    type: 'TriggerOnNodeRequest',
    valid: () => ({ ...yearlyName, task_id: 'none', node_id: 'w' }),
    code: status.NOT_FOUND,
    needs: yearly,
    cases: [
      refused('no node', yearlyName, /node_id is ""/),
      refused('an unknown node', { ...yearlyName, node_id: 'w' }, /not connected/),
    ],
  },
  'ScheduleService/TriggerSchedule': {
    type: 'TriggerScheduleRequest',
    valid: () => yearlyName,
    needs: yearly,
    cases: [
      ...badNames,
      refused('an instance_id that is none', { ...yearlyName, instance_id: 'x' }, /instance_id is "x"/),
      refused(
        '65 ext_params',
        { ...yearlyName, ext_params: Object.fromEntries(Array.from({ length: 65 }, (_, n) => [`k${n}`, 'v'])) },
        /ext_params is "65 entries"/,
      ),
      refused(
        'a payload of 1 MiB and a byte',
        { ...yearlyName, payload: Buffer.alloc(1024 * 1024 + 1) },
        /payload is "?1048577 bytes long/,
      ),
      refused('a negative scheduled_time', { ...yearlyName, scheduled_time: -1 }, /scheduled_time is -1/),
      refused(
        'a scheduled_time that no date can show',
        { ...yearlyName, scheduled_time: 8_640_000_000_000_000 },
        /scheduled_time is 8640000000000000.*9999/,
      ),
      taken('other parameters and an empty payload', {
        ...yearlyName,
        ext_params: { k: 'v' },
        payload: Buffer.alloc(0),
        scheduled_time: 1_000,
      }),
    ],
  },
  'ScheduleService/UpdateSchedule': {
    type: 'UpdateScheduleRequest',
    valid: () => ({ ...yearlyName, job: { priority: 7 } }),
    cases: [
      ...badNames.map((each) => ({ ...each, request: { ...each.request, job: { priority: 7 } } })),
      refused('no change', yearlyName, /job is missing/),
      refused('a version and a job', { ...yearlyName, job: {}, restore_version: 1 }, /give neither job nor fields/),
      refused('an empty change', { ...yearlyName, job: {} }, /name what changes/),
      refused('a field that cannot change', { ...yearlyName, job: {}, fields: ['task_id'] }, /fields has "task_id"/),
      refused('a part of a text', { ...yearlyName, job: {}, fields: ['type.x'] }, /fields has "type.x"/),
      refused('a bad value', { ...yearlyName, job: { max_retry_times: -1 } }, /max_retry_times is -1/),
      refused('a bad instance_id', { ...yearlyName, job: { priority: 7 }, instance_id: 'x' }, /instance_id is "x"/),
    ],
    needs: yearly,
  },
  'ScheduleService/PreviewCalendar': {
    type: 'PreviewCalendarRequest',
    valid: () => ({ name: 'none', month: '2026-10' }),
    code: status.NOT_FOUND,
    cases: [
      refused('nothing', {}, /name is ""/),
      refused('a month that is none', { name: 'none', month: '2026-13' }, /month is "2026-13"/),
    ],
  },
  'ScheduleService/PreviewSchedule': {
    type: 'PreviewScheduleRequest',
    valid: () => ({ cron_expression: '@daily' }),
    cases: [
      refused('nothing', {}, /cron_expression is ""/),
      refused('an expression that is none', { cron_expression: 'every monday' }, /every monday/, 'CRON_INVALID'),
      refused(
        'an expression that can be read in two ways',
        { cron_expression: '0 0 3 * * 1' },
        /0 0 3 \? \* 1.*QUARTZ.*UNIX/,
        'CRON_INVALID',
      ),
      refused(
        'a time zone that is none',
        { cron_expression: '@daily', time_zone: 'Europe/Atlantis' },
        /Europe\/Atlantis/,
      ),
      refused('a count of 1,001', { cron_expression: '@daily', count: 1_001 }, /count is 1001/),
      refused('a negative from', { cron_expression: '@daily', from: -1 }, /from is -1/),
      refused(
        'a from that no date can show',
        { cron_expression: '@daily', from: 8_640_000_000_000_000 },
        /from is 8640000000000000.*9999/,
      ),
      taken('an expression that never fires', { cron_expression: '0 0 30 2 *' }),
      taken('1,000 fires to the end of time', { cron_expression: '0 0 29 2 *', from: 1, count: 1_000 }),
      taken('after the end of time', { cron_expression: '* * * * *', from: lastTime }),
    ],
  },
  'ScheduleService/BackfillSchedule': {
    type: 'BackfillScheduleRequest',
    valid: () => ({ ...yearlyName, time_from: 1_700_000_000_000, time_before: 1_710_000_000_000, dry_run: true }),
    cases: [
      ...badNames.map((each) => ({ ...each, request: { ...each.request, time_from: 1_700_000_000_000 } })),
      refused('no time', yearlyName, /time_from/),
      refused('a time to come', { ...yearlyName, time_from: 1, time_before: lastTime }, /time_before is in the future/),
      refused('1,001 at once', { ...yearlyName, time_from: 1_700_000_000_000, at_once: 1_001 }, /at_once is 1001/),
    ],
    needs: yearly,
  },
  'ScheduleService/ListScheduleVersions': {
    type: 'ListScheduleVersionsRequest',
    valid: () => yearlyName,
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/PreviewTrigger': {
    type: 'PreviewTriggerRequest',
    valid: () => yearlyName,
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/ListPeriods': {
    type: 'ListPeriodsRequest',
    valid: () => yearlyName,
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/GetRunGrid': { type: 'GetRunGridRequest', valid: () => yearlyName, cases: badNames, needs: yearly },
  'ScheduleService/DismissPeriods': {
    type: 'DismissPeriodsRequest',
    valid: () => ({ ...yearlyName, period: '2026-12' }),
    cases: badNames.map((each) => ({ ...each, request: { ...each.request, period: '2026-12' } })),
    needs: yearly,
  },
  'ScheduleService/SkipNextTime': {
    type: 'SkipNextTimeRequest',
    valid: () => ({ ...yearlyName, undo: true }),
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/RestoreSchedule': {
    type: 'RestoreScheduleRequest',
    valid: () => yearlyName,
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/CompareSchedule': {
    type: 'CompareScheduleRequest',
    valid: () => yearlyName,
    cases: badNames,
    needs: yearly,
  },
  'ScheduleService/ForecastSchedules': {
    type: 'ForecastSchedulesRequest',
    valid: () => ({ node_group: 'hostile' }),
    cases: [
      taken('nothing', {}),
      refused('a time in seconds', { time_from: 1_800_000_000 }, /time_from is 1800000000/),
      refused('a time after the year 9999', { time_from: 9e15 }, /after the year 9999/),
      refused('a step of a second', { step: 1_000 }, /step is 1000/),
      taken('a page_size of 1,001', { page_size: 1_001 }),
      refused('a group that is a path', { node_groups: ['../other'] }, /\.\.\/other/),
    ],
  },
  ...statisticsRpcs,
  ...alertRpcs,
  ...definitionRpcs,
  ...keyRpcs,
  ...runStateRpcs,
  ...feedRpcs,
  ...taskRpcs,
  'AdminService/GetInstance': {
    type: 'GetInstanceRequest',
    valid: target,
    cases: [...badTargets, refused('a negative wait', { instance_id: unknownId, wait: -1 }, /wait is -1/)],
  },
  'AdminService/PollRuns': {
    type: 'PollRunsRequest',
    valid: () => ({ runs: [{ instance_id: unknownId }] }),
    cases: [
      taken('nothing', {}),
      taken('an instance_id that is none', { runs: [{ instance_id: 'x' }] }),
      taken('1,000 runs', { runs: Array(1_000).fill({ instance_id: unknownId }) }),
      refused('1,001 runs', { runs: Array(1_001).fill({ instance_id: unknownId }) }, /runs is a list of 1001/),
      refused('a negative wait', { wait: -1 }, /wait is -1/),
    ],
  },
  'AdminService/ExplainInstance': { type: 'ExplainInstanceRequest', valid: target, cases: badTargets },
  'AdminService/ListInstances': {
    type: 'ListInstancesRequest',
    valid: () => ({ node_group: 'hostile' }),
    cases: [
      taken('nothing', {}),
      refused('a negative page_size', { page_size: -1 }, /page_size is -1/),
      taken('a page_size of 1,001', { page_size: 1_001 }),
      refused('a page_token that is none', { page_token: '1 OR 1=1' }, /page_token is "1 OR 1=1"/),
      refused('a negative page_token', { page_token: '-1' }, /page_token is "-1"/),
      refused('the state 0', { states: ['INSTANCE_STATE_UNSPECIFIED'] }, /states/),
      refused('a negative time', { time_from: -1 }, /time_from is -1/),
      refused('a time that ends before it begins', { time_from: 5, time_before: 5 }, /time_before 5/),
      taken('the last time', { time_from: 1, time_before: lastTime }),
    ],
  },
  'AdminService/ListAttempts': { type: 'ListAttemptsRequest', valid: target, cases: badTargets.slice(0, 3) },
  'AdminService/ListLogs': {
    type: 'ListLogsRequest',
    valid: target,
    cases: [
      ...badTargets.slice(0, 3),
      missing('too many lines', { instance_id: unknownId, page_size: 10_001, last: 100_001 }),
      refused('a page_token that is none', { instance_id: unknownId, page_token: 'x' }, /page_token is "x"/),
      refused('a negative attempt', { instance_id: unknownId, attempt: -1 }, /attempt is -1/),
    ],
  },
  'AdminService/ListQueues': {
    type: 'ListQueuesRequest',
    valid: () => ({}),
    cases: [taken('nothing', {}), taken('an unknown group', { node_group: '../x' })],
  },
  'AdminService/DrainNode': {
    type: 'DrainNodeRequest',
    valid: () => ({ node_id: worker }),
    cases: [
      refused('nothing', {}, /node_id is ""/),
      refused('a node_id of 129 characters', { node_id: 'n'.repeat(129) }, /node_id is "n+…"/),
      refused('a node_id with NUL', { node_id: 'a\0b' }, /node_id is/),
      {
        name: 'an unknown node',
        request: { node_id: 'nobody' },
        code: status.NOT_FOUND,
        reason: 'NOT_FOUND',
        says: /"nobody"; known are .*worker/,
      },
      taken('a worker', { node_id: worker }),
    ],
  },
  'AdminService/UndrainNode': {
    type: 'UndrainNodeRequest',
    valid: () => ({ node_id: worker }),
    cases: [
      refused('nothing', {}, /node_id is ""/),
      {
        name: 'an unknown node',
        request: { node_id: 'nobody' },
        code: status.NOT_FOUND,
        reason: 'NOT_FOUND',
        says: /"nobody" is not drained/,
      },
      taken('a worker', { node_id: worker }),
    ],
  },
  'AdminService/SetGroupLimits': {
    type: 'SetGroupLimitsRequest',
    valid: () => ({ node_group: 'limited', limits: { max_running: 5 } }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('no limit', { node_group: 'limited', limits: {} }, /names no limit/),
      refused('a backlog of -2', { node_group: 'limited', limits: { backlog: -2 } }, /limits\.backlog is -2/),
      refused(
        'a max_running of -2',
        { node_group: 'limited', limits: { max_running: -2 } },
        /limits\.max_running is -2/,
      ),
      refused(
        'a rate of 0',
        { node_group: 'limited', limits: { starts_per_second: 0 } },
        /limits\.starts_per_second is 0; .*paused/,
      ),
      refused(
        'a rate that is no number',
        { node_group: 'limited', limits: { starts_per_second: Number.NaN } },
        /limits\.starts_per_second is NaN/,
      ),
      refused(
        'a key_max_running of 0',
        { node_group: 'limited', limits: { key_max_running: 0 } },
        /limits\.key_max_running is 0/,
      ),
      taken('all at their ends', {
        node_group: 'limited',
        limits: { backlog: 0, max_running: 0, starts_per_second: 0.001 },
      }),
      taken('a pause with the largest limit', {
        node_group: 'limited',
        limits: { max_running: 2_147_483_647, paused: true },
      }),
      taken('the removal of what is not set', {
        node_group: 'nobody',
        limits: { backlog: -1, max_running: -1, starts_per_second: -1 },
      }),
    ],
  },
  'AdminService/ListNodes': { type: 'ListNodesRequest', valid: () => ({}), cases: [taken('nothing', {})] },
  'AdminService/ReportGateway': {
    type: 'ReportGatewayRequest',
    valid: () => ({ node_id: 'gateway' }),
    cases: [refused('an empty node_id', { node_id: '' }, /node_id/)],
  },
  'AdminService/ReportRelay': {
    type: 'ReportRelayRequest',
    valid: () => ({ database: 'db:5432/shop' }),
    cases: [
      refused('an empty database', { database: '' }, /database has 0 characters/),
      taken('a database of 200 characters', { database: 'd'.repeat(200) }),
      refused('a longer one', { database: 'd'.repeat(201) }, /database has 201 characters/),
    ],
  },
  'AdminService/GetCluster': { type: 'GetClusterRequest', valid: () => ({}), cases: [taken('nothing', {})] },
  'AdminService/ListFeedback': {
    type: 'ListFeedbackRequest',
    valid: () => ({}),
    cases: [
      taken('nothing', {}),
      taken('a page_size of 1,001', { page_size: 1_001 }),
      refused('a negative page_size', { page_size: -1 }, /page_size is -1/),
    ],
  },
  'AdminService/ResendFeedback': {
    type: 'ResendFeedbackRequest',
    valid: (id) => ({ feedback_ids: [id] }),
    cases: [
      refused('nothing', {}, /feedback_ids/),
      taken('an unknown id', { feedback_ids: [unknownId, 'x', ''] }),
      taken('an unknown group', { submit_node_group: 'nobody' }),
    ],
  },
  'FeedbackService/WatchResults': {
    type: 'WatchResultsRequest',
    valid: () => ({ submit_node_group: 'hostile' }),
    cases: [
      refused('nothing', {}, /either/),
      refused('a run and a group', { instance_id: unknownId, submit_node_group: 'g' }, /either/),
      missing('an unknown run', { instance_id: unknownId }),
    ],
  },
  'FeedbackService/TakeFeedback': {
    type: 'TakeFeedbackRequest',
    valid: () => ({ submit_node_group: 'hostile', lease: 1 }),
    cases: [
      refused('nothing', {}, /submit_node_group/),
      refused('a negative lease', { submit_node_group: 'g', lease: -1 }, /lease is -1/),
    ],
  },
  'FeedbackService/AckFeedback': {
    type: 'AckFeedbackRequest',
    valid: (id) => ({ submit_node_group: 'hostile', feedback_id: id }),
    code: status.NOT_FOUND,
    cases: [refused('nothing', {}, /submit_node_group/), refused('no id', { submit_node_group: 'g' }, /feedback_id/)],
  },
  'AdminService/ListAudit': {
    type: 'ListAuditRequest',
    valid: () => ({}),
    cases: [
      taken('nothing', {}),
      taken('a page_size of 1,001', { page_size: 1_001 }),
      refused('a page_token of its own', { page_token: 'x' }, /page_token is "x"/),
      refused('a time in seconds', { time_from: 1_800_000_000 }, /time_from is 1800000000/),
    ],
  },
  'AdminService/RecordAudit': {
    type: 'RecordAuditRequest',
    valid: () => ({ entries: [{ method: 'ResendEntries', caller: 'a\0b' }] }),
    cases: [
      taken('nothing', {}),
      refused('1,001 entries', { entries: Array.from({ length: 1_001 }, () => ({})) }, /entries has 1001 entries/),
      refused('a negative time', { entries: [{ at: -1 }] }, /at -1/),
    ],
  },
  'AdminService/RevokeTokens': {
    type: 'RevokeTokensRequest',
    valid: () => ({ name: 'nobody' }),
    cases: [
      refused('nothing', {}, /name of the tokens/),
      refused('a name and an id', { name: 'a', token_id: 'b' }, /name of the tokens/),
      refused('a name of 257 characters', { name: 'n'.repeat(257) }, /256 characters/),
      refused('a name with NUL', { name: 'a\0b' }, /control characters/),
    ],
  },
  'AdminService/ListRevokedTokens': {
    type: 'ListRevokedTokensRequest',
    valid: () => ({}),
    cases: [taken('nothing', {})],
  },
  'ClusterService/WatchCluster': { type: 'WatchClusterRequest', valid: () => ({}), cases: [taken('nothing', {})] },
  'ProtocolService/CheckProtocol': { type: 'CheckProtocolRequest', valid: () => ({}), cases: [taken('nothing', {})] },
  'FailStoreService/ListEntries': {
    type: 'ListEntriesRequest',
    valid: () => ({}),
    cases: [
      taken('nothing', {}),
      taken('a page_size of 1,001', { page_size: 1_001 }),
      refused('a negative page_size', { page_size: -1 }, /page_size is -1/),
    ],
  },
  'FailStoreService/ResendEntries': {
    type: 'ResendEntriesRequest',
    valid: () => ({ entry_ids: [unknownId] }),
    cases: [
      taken('nothing', {}),
      refused('1,001 entries', { entry_ids: Array.from({ length: 1_001 }, () => 'x') }, /entry_ids has 1001 entries/),
    ],
  },
};
