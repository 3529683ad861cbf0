import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { jobMessage } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { newId } from '../../../../shared/ids.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { clearable, type updateOptions } from './options.ts';
import { describeSchedule } from './describe-schedule.ts';
import { scriptOptions } from '../../job-input/built-in-from-options.ts';
import { jobFromOptions } from '../../job-input/job-from-options.ts';
import { givenSharding } from '../../job-input/sharding-from-options.ts';
import { droppedValues, mergesValues, withMergedValues } from './named-values.ts';
import { scheduleIn, scheduleName } from './schedule-call.ts';
import { liveSchedule } from './schedule-changes.ts';
import type { Target } from '../../target.ts';
import { UsageError } from '../../usage-error.ts';

type UpdateOptions = ValuesOf<typeof updateOptions>;

/** lts schedule update: changes only the given options. */
export const updateSchedule: ClientHandler<UpdateOptions> = async ({ options, target, output }) => {
  const name = scheduleName(options);
  const change = changeOf({ ...options, program: options.program ?? (await storedProgram(options, target)) });
  const cleared = (options.clear ?? []).map(clearedField);
  if (cleared.includes(clearable.archive)) cleared.push(clearable['archive-hash'], clearable['archive-header']);
  // Any member of the sharding would give a schedule without shards one for each worker.
  const needsShards =
    options.shards === undefined &&
    options.broadcast !== true &&
    (change.sharding !== undefined || cleared.some((path) => path.startsWith('sharding.')));
  const merges = mergesValues(options) || needsShards;
  const replaces = [options.env, options.header, options.shards].some((given) => given !== undefined);
  const stored = merges || replaces ? await liveSchedule(name, target) : undefined;
  const job = stored?.job ? withMergedValues(change, stored.job, options) : change;
  if (merges && stored === undefined)
    throw new LtsError('NOT_FOUND', `group ${name.node_group} has no live schedule ${name.task_id}`);
  if (needsShards && !stored?.job?.sharding)
    throw new UsageError('the schedule has no shards; give --shards or --broadcast');
  // A field is cleared after its members, which would create it again.
  const fields = [
    ...Object.entries(job).flatMap(([field, value]) => pathsOf(field, value, options)),
    ...cleared.toSorted().toReversed(),
  ];
  if (fields.length === 0) throw new UsageError('say what changes, such as --cron "30 7 * * *"');
  // The version keeps a call that is redirected to another owner from undoing later changes.
  const version = options.ifVersion ?? (merges && stored ? stored.version : 0);
  const request = { ...name, instance_id: newId(), job, fields, version };
  const answer = await target.call('ScheduleService/UpdateSchedule', request);
  output.data(answer, () => describeSchedule(scheduleIn(answer)));
  for (const warning of answer.warnings) output.message(`warning: ${warning}`);
  for (const dropped of droppedValues(needsShards ? { ...change, sharding: null } : change, stored?.job ?? {}))
    output.message(dropped);
  return 'ok';
};

/** Returns the program of the schedule if the options change its script without naming one. */
async function storedProgram(options: UpdateOptions, target: Target): Promise<string | undefined> {
  if (options.script !== undefined || scriptOptions.every((name) => options[name] === undefined)) return undefined;
  return (await liveSchedule(scheduleName(options), target))?.job?.script?.program;
}

/** Returns the job field for an option of --clear. Throws UsageError. */
function clearedField(option: string): string {
  const name = option.replace(/^--/, '');
  if (Object.hasOwn(clearable, name)) return clearable[name as keyof typeof clearable];
  throw new UsageError(`--clear ${option} is not possible; use ${Object.keys(clearable).join(', ')}`);
}

/** Builds a job from the given options, without the defaults that `lts job submit` adds. */
function changeOf(options: UpdateOptions): Job {
  const all = {
    replace: undefined,
    delay: undefined,
    instanceId: undefined,
    requestId: undefined,
    file: undefined,
    wait: false,
    waitTimeout: 0,
    ...options,
  };
  const {
    task_id: _task,
    node_group: _group,
    instance_id: _id,
    ...job
  } = jobFromOptions(all, systemClock.now(), givenSharding);
  if (options.repeatCount === undefined) delete job.repeat_count;
  if (options.json === undefined && options.contentType === undefined) delete job.content_type;
  return job;
}

/** Job fields whose subfields are updated one by one. */
const nestedFields = new Set([
  'misfire_policy',
  'blocking_policy',
  'daily_window',
  'calendar',
  'stream',
  'script',
  'web_call',
  'grpc_call',
]);

/** Subfields that are updated by themselves, by field. The other subfields of such a field are replaced together. */
const separateSubfields: Readonly<Record<string, string>> = { retry_policy: 'jitter', placement: 'resources' };

/** Returns the update paths of a field: itself, or only its given subfields. */
function pathsOf(field: string, value: unknown, { weekdays, shards, broadcast }: UpdateOptions): string[] {
  if (field === 'sharding' && !shards && !broadcast)
    return Object.keys(value as object).map((part) => `sharding.${part}`);
  const separate = separateSubfields[field];
  if (separate !== undefined) {
    const given = Object.keys(value as object);
    const hasOthers = given.some((part) => part !== separate);
    const { fields } = jobMessage().lookupType(jobMessage().fields[field]?.type ?? '');
    const parts = Object.keys(fields).filter((part) => (part === separate ? given.includes(part) : hasOthers));
    return parts.map((part) => `${field}.${part}`);
  }
  if (!nestedFields.has(field)) return [field];
  const parts = Object.keys(value as object).filter((part) => part !== 'weekdays' || weekdays !== undefined);
  return parts.map((part) => `${field}.${part}`);
}
