import protobuf from 'protobufjs';
import type { Rpc } from '../../../../shared/access/rpc-row.ts';
import { typesOf } from '../../../../shared/grpc/contract.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { jobMessage } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { MethodName } from '../../../../shared/grpc/methods.ts';
import { jobFieldNamed } from '../../../../shared/job/job-fields.ts';
import { sized } from '../../../kit/sized.ts';
import { foreign, marker, nextFire, own, type Things } from './scene.ts';

/*
 * Requests and jobs that try to reach another group. The fields come from the contract, so one that a row of the tables
 * forgets is tried all the same. `npm run test:long` puts each value into each text field, whatever its name.
 */

const namesGroup = /groups?$/;
const namesRun = /instance_id|feedback_id|_ids$|^parent$|^may_run$|^repeats$|^added_by$/;
const namesTask = /^task_id$|^target$|^text$|^follow/;
const triesAll = sized(false, true);

const polledAttempt = { node_id: 'chosen', attempt: 1, fencing_token: 1, logs: [{ text: 'chosen' }] };

/** Values without which a method would do nothing, wherever it is aimed. */
const effective: Partial<Record<MethodName, object>> = {
  'JobService/CancelJobs': { states: ['INSTANCE_STATE_WAITING'] },
  'JobService/RetryJobs': { payload: Buffer.from('chosen') },
  'JobService/ChangeWorkflow': { change: 'WORKFLOW_CHANGE_STEP_SUCCEEDED', step: 'first' },
  'JobService/PreviewStepRetry': { step: 'first', force: true },
  'JobService/SignalJob': { name: 'paid', value: 'chosen' },
  'JobService/SendMessage': { name: 'paid', value: 'chosen' },
  'JobService/ReadJournal': { first: 1, last: 1, with_results: true },
  'FeedbackService/TakeFeedback': { lease: 1 },
  'JobService/RestKey': { fencing_token: 1, delay: 1 },
  'JobService/ReadBatch': { fencing_token: 1, batch: 'chosen' },
  'JobService/PlaceShards': { fencing_token: 1 },
  'ScheduleService/TriggerOnNode': { node_id: `${marker}-node` },
  'JobService/SaveCheckpoint': { fencing_token: 1, sequence: 2, value: 'chosen' },
  'TaskService/TakeTasks': { node_id: 'chosen', types: ['default'], wait: 0 },
  'TaskService/ExtendTask': { ...polledAttempt, progress: 0.5 },
  'TaskService/EndTask': { ...polledAttempt, outcome: 'ATTEMPT_OUTCOME_FAILED', message: 'chosen' },
  'TaskService/ExchangeTasks': { node_id: 'chosen', poll: { types: ['default'], wait: 0 } },
  'TaskService/OpenJournal': polledAttempt,
  'TaskService/RecordSteps': { ...polledAttempt, items: [{ name: 'chosen', result: { json: '1' } }] },
  'TaskService/LeaveGroup': { node_id: `${marker}-node`, gone: true },
  'ScheduleService/UpdateSchedule': { job: { ext_params: { day: 'chosen' } } },
  'ScheduleService/ApplyDefinitions': { owner: 'app', revision: 2 },
  'ScheduleService/ApplyAll': {
    owner: 'app',
    revision: 2,
    jobs: [{ task_id: 'all', node_group: foreign, cron_expression: '0 0 1 1 *' }],
  },
  'ScheduleService/PutSchedule': { job: { task_id: 'put', node_group: foreign, cron_expression: '0 0 1 1 *' } },
  'ScheduleService/ListAppliedGroups': { owner: 'app' },
  'ScheduleService/BackfillSchedule': { time_from: Date.now() - 370 * 86_400_000 },
  'ScheduleService/DismissPeriods': { period: '2026-12' },
  'ScheduleService/ListSchedules': { with_jobs: true },
  'ScheduleService/ForecastSchedules': { time_from: nextFire },
  'AdminService/ListInstances': { with_jobs: true, with_parts: true },
  'AdminService/SetGroupLimits': { limits: { max_running: 1_000 } },
  'AdminService/SetKeyLimits': { limit_key: 'customer', limits: { max_running: 1_000 } },
  'AdminService/DrainNode': { node_id: `${marker}-node` },
};

/** Fields with names that a group makes up and keeps. It would read a foreign id back from them, as if that had leaked. */
const ownNames: Partial<Record<string, readonly string[]>> = {
  'TaskService/TakeTasks': ['node_id', 'tags', 'release', 'host', 'version'],
  'TaskService/ExchangeTasks': ['node_id'],
  'AdminService/SetKeyLimits': ['limit_key'],
};

const withValue = ({ name, repeated }: protobuf.Field, value: string): object => ({
  [name]: repeated ? [value] : value,
});

/** Requests of a method: each way to name a group, with each of these things in each field that could take it. */
export function requestsOf({ name, scope }: Rpc, { tasks, runs }: Things): object[] {
  const texts = typesOf(name).request.fieldsArray.filter(({ type, map }) => type === 'string' && !map);
  const named = typeof scope === 'string' ? {} : scope;
  const isGroup = (field: string): boolean => namesGroup.test(field) || field === named.group || field === named.groups;
  const groups = texts.flatMap((field) =>
    isGroup(field.name) ? [own, foreign, ...(field.repeated ? ['*'] : [])].map((group) => withValue(field, group)) : [],
  );
  const targets = texts.flatMap((field) => {
    if (isGroup(field.name) || ownNames[name]?.includes(field.name)) return [];
    const isRun = triesAll || namesRun.test(field.name) || field.name === named.run;
    const isTask = triesAll || namesTask.test(field.name);
    return [...(isRun ? runs : []), ...(isTask ? tasks : [])].map((value) => withValue(field, value));
  });
  return [{}, ...groups].flatMap((group) =>
    [{}, ...targets].map((target) => ({ ...effective[name], ...group, ...target })),
  );
}

/** Fields of a job, each with a group, run or task of another group in one of its members. */
export function foreignFields({ tasks: [task = ''], runs: [run = ''] }: Things): Job[] {
  const within = (type: protobuf.Type, isMarked: boolean): object[] =>
    type.fieldsArray.flatMap((field) => {
      const row = type.name === 'Job' ? jobFieldNamed(field.name) : undefined;
      const counts = isMarked || (row !== undefined && (row.names !== null || row.writer !== 'anyone'));
      if (field.resolvedType instanceof protobuf.Type)
        return field.repeated ? [] : within(field.resolvedType, counts).map((inner) => ({ [field.name]: inner }));
      if (field.type !== 'string' || field.map) return [];
      const fits = (form: RegExp): boolean => triesAll || form.test(field.name);
      const values = [fits(namesGroup) && foreign, fits(namesRun) && run, fits(namesTask) && task];
      const chosen = values.filter((value) => value !== false);
      return (chosen.length === 0 && counts ? [run] : chosen).map((value) => withValue(field, value));
    });
  return [...within(jobMessage(), false), { need_feedback: true, submit_node_group: foreign }];
}

const inStep = (job: Job): Job => ({ type: 'lts.workflow', workflow: { steps: [{ name: 'step', job }] } });

/** A job with these fields at each depth. */
export function atEachDepth(fields: Job): Job[] {
  const job = { type: 'parts', ...fields };
  return [job, inStep(job), inStep(inStep(job))];
}
