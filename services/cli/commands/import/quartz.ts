import { quoted } from '../../../../shared/errors/quoted.ts';
import { Entry, type ImportContext, LeftOut, timeOf, withoutTimes } from './entry.ts';
import { readJobData } from './quartz-job-data.ts';
import { detailTables, triggerKey, triggerKinds } from './quartz-triggers.ts';
import { readTables } from './tables/read-tables.ts';
import type { Row, TableSpec } from './tables/tables.ts';

const triggersTable: TableSpec = {
  name: 'triggers',
  required: [...triggerKey, 'job_name', 'job_group', 'trigger_state', 'trigger_type'],
  optional: ['description', 'next_fire_time', 'priority', 'start_time', 'end_time', 'calendar_name', 'misfire_instr'],
  blob: 'job_data',
};
const jobKey = ['sched_name', 'job_group', 'job_name'];
const jobsTable: TableSpec = {
  name: 'job_details',
  required: [...jobKey, 'job_class_name'],
  optional: ['description', 'is_nonconcurrent', 'is_update_data', 'requests_recovery'],
  blob: 'job_data',
};

const defaultPriority = 5;

const keyBy =
  (columns: readonly string[]) =>
  (row: Row): string =>
    columns.map((column) => row.text(column)).join('\0');

/** Maps each trigger of Quartz 2, and each job without one, to a schedule. Throws UsageError. */
export async function quartzEntries(files: readonly string[], context: ImportContext): Promise<Entry[]> {
  const tables = await readTables(files, [triggersTable, jobsTable, ...detailTables]);
  tables.require(triggersTable);
  tables.require(jobsTable);
  const [jobKeyOf, triggerKeyOf] = [keyBy(jobKey), keyBy(triggerKey)];
  const jobs = tables.byKey(jobsTable, jobKeyOf);
  const triggers = [...tables.byKey(triggersTable, triggerKeyOf).values()];
  const details = new Map(detailTables.map((spec) => [spec, tables.byKey(spec, triggerKeyOf)]));
  const triggerCounts = new Map<string, number>();
  for (const key of triggers.map(jobKeyOf)) triggerCounts.set(key, (triggerCounts.get(key) ?? 0) + 1);
  const ofTriggers = triggers.map((trigger) =>
    entryOf(trigger, 'trigger', context).map((entry) => {
      const [job, kind] = [jobs.get(jobKeyOf(trigger)), triggerKinds.get(trigger.word('trigger_type'))];
      if (job === undefined) throw new LeftOut('its job is missing in the table job_details');
      if (kind === undefined)
        throw new LeftOut(`a trigger of the type ${quoted(trigger.word('trigger_type'))} is Java code`);
      const detail = details.get(kind.table)?.get(triggerKeyOf(trigger));
      if (detail === undefined) throw new LeftOut(`its row is missing in the table ${kind.table.name}`);
      mapJob(entry, job, trigger);
      mapState(entry, trigger, context.now);
      kind.map(entry, trigger, detail);
      if (job.flag('is_nonconcurrent') && triggerCounts.get(jobKeyOf(trigger)) !== 1)
        entry.note('its runs may overlap with those of the other triggers of its job');
    }),
  );
  const ofJobs = [...jobs].flatMap(([key, job]) => {
    if (triggerCounts.has(key)) return [];
    const entry = entryOf(job, 'job', context).map((each) => mapJob(each, job));
    entry.set(withoutTimes);
    return [entry];
  });
  return [...ofTriggers, ...ofJobs];
}

function entryOf(row: Row, what: 'trigger' | 'job', context: ImportContext): Entry {
  const [group, name] = [row.text(`${what}_group`), row.text(`${what}_name`)];
  const task = group === 'DEFAULT' ? name : `${group}/${name}`;
  const entry = new Entry(`${what} ${task}`, context);
  entry.name(task, row.word('sched_name'));
  return entry;
}

function mapJob(entry: Entry, job: Row, trigger?: Row): void {
  entry.set({ description: [...new Set([job.word('description'), trigger?.word('description')])].join('\n').trim() });
  entry.javaClass(job.word('job_class_name'));
  // The data of the trigger overrides that of its job.
  const data = [...new Map([...readJobData(job.blob), ...(trigger === undefined ? [] : readJobData(trigger.blob))])];
  const params = data
    .flatMap(([name, { text }]) => (text === undefined ? [] : [[name, text] as const]))
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  const objects = data.flatMap(([name, { isJson }]) => (isJson ? [quoted(name)] : []));
  const lost = data.flatMap(([name, { isIncomplete }]) => (isIncomplete ? [quoted(name)] : []));
  if (objects.length > 0) entry.note(`Java objects in its job data become JSON: ${objects.join(', ')}`);
  if (lost.length > 0)
    entry.note(
      `it is suspended, because its job data cannot be read in full: ${lost.join(', ')}; complete it, and resume it`,
    );
  if (job.flag('is_update_data')) entry.note('a run cannot change the job data for the next one');
  entry.set({
    suspended: lost.length > 0 || undefined,
    ext_params: params.length > 0 ? Object.fromEntries(params) : undefined,
    ...(job.flag('is_nonconcurrent') ? { blocking_policy: { strategy: 'SERIAL' } } : { rely_on_prev_cycle: false }),
    on_worker_loss: job.flag('requests_recovery') ? undefined : 'FAIL',
  });
}

function mapState(entry: Entry, trigger: Row, now: number): void {
  const [state, calendar] = [trigger.word('trigger_state'), trigger.word('calendar_name')];
  const [priority, start] = [trigger.number('priority', defaultPriority), trigger.number('start_time')];
  entry.storedNext = trigger.number('next_fire_time');
  if (state === 'COMPLETE' || state === 'DELETED' || entry.storedNext <= 0) throw new LeftOut('it has ended');
  if (state === 'ERROR') entry.note('it is suspended, because its state is ERROR');
  if (calendar !== '')
    entry.note(`it is suspended, because its calendar ${quoted(calendar)} is not taken; give it one, and resume it`);
  entry.set({
    // In Quartz, larger numbers run first.
    priority: priority === defaultPriority ? undefined : 100 + defaultPriority - priority,
    start_time: start > now ? timeOf(start - (start % 1_000)) : undefined,
    suspended: state.startsWith('PAUSED') || state === 'ERROR' || calendar !== '' || undefined,
  });
}
