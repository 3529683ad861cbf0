import { quoted } from '../../../../shared/errors/quoted.ts';
import { Entry, type FileJob, type ImportContext, LeftOut, lookUp, timeOf, titleOf, withoutTimes } from './entry.ts';
import { readTables } from './tables/read-tables.ts';
import type { Row, TableSpec } from './tables/tables.ts';

const jobsTable: TableSpec = {
  name: 'xxl_job_info',
  required: ['id', 'job_group', 'executor_handler', 'executor_param', 'glue_type', 'trigger_status'],
  optional: [
    ...['job_desc', 'name', 'author', 'alarm_email', 'job_cron', 'schedule_type', 'schedule_conf'],
    ...['misfire_strategy', 'executor_route_strategy', 'executor_block_strategy', 'executor_timeout'],
    ...['executor_fail_retry_count', 'glue_source', 'child_jobid', 'trigger_next_time'],
  ],
};
const appsTable: TableSpec = { name: 'xxl_job_group', required: ['id', 'app_name'], optional: ['address_type'] };

const maxFollowers = 10;
const maxRetries = 1_000;
/** Interval at which XXL-JOB looks for failed runs to retry. */
const retryDelayMs = 10_000;

const routes: Readonly<Record<string, { fields: FileJob; note?: string }>> = {
  FIRST: { fields: { placement: { order: 'FIRST' } } },
  LAST: { fields: { placement: { order: 'LAST' } } },
  ROUND: { fields: { placement: { order: 'TURN' } } },
  RANDOM: { fields: { placement: { order: 'RANDOM' } } },
  CONSISTENT_HASH: {
    fields: { placement: { order: 'HASH' } },
    note: 'its hash may choose another executor than before',
  },
  LEAST_FREQUENTLY_USED: { fields: { placement: { order: 'LEAST_USED' } } },
  LEAST_RECENTLY_USED: { fields: { placement: { order: 'LONGEST_UNUSED' } } },
  FAILOVER: { fields: { placement: { order: 'FIRST' } } },
  BUSYOVER: { fields: {}, note: 'BUSYOVER becomes the next free executor, and runs do not overlap on others' },
  SHARDING_BROADCAST: { fields: { sharding: { broadcast: true, every_index: true } } },
};

const blockingPolicies: Readonly<Record<string, object>> = {
  SERIAL_EXECUTION: { strategy: 'SERIAL', limit: 1_000 },
  DISCARD_LATER: { strategy: 'DISCARD_LATER' },
  COVER_EARLY: { strategy: 'COVER_EARLY' },
};

/** Maps the jobs of XXL-JOB 2.2 to 3.5 to the schedules that `lts xxl-bridge` runs. Throws UsageError. */
export async function xxlJobEntries(files: readonly string[], context: ImportContext): Promise<Entry[]> {
  const tables = await readTables(files, [jobsTable, appsTable]);
  tables.require(jobsTable);
  if (context.group === undefined) tables.require(appsTable);
  const idOf = (row: Row): string => String(row.number('id'));
  const apps = tables.byKey(appsTable, idOf);
  const rows = [...tables.byKey(jobsTable, idOf)].toSorted(([a], [b]) => Number(a) - Number(b));
  const entries = new Map<string, Entry>();
  for (const [id, row] of rows) {
    const app = apps.get(String(row.number('job_group')));
    const entry = new Entry(`job ${id}`, context).map((each) => {
      if (app === undefined && context.group === undefined)
        throw new LeftOut(`its executor group ${row.number('job_group')} does not exist`);
      each.name(`xxl-${id}`, app?.word('app_name') ?? '');
      mapWork(each, row, id);
      mapTimes(each, row);
      mapPolicies(each, row);
      if (app?.number('address_type') === 1) each.note('its executors have fixed addresses; name them to the bridge');
    });
    entries.set(`xxl-${id}`, entry);
  }
  for (const [id, row] of rows) entries.get(`xxl-${id}`)?.map((entry) => mapChildren(entry, row, entries));
  return [...entries.values()];
}

function mapWork(entry: Entry, row: Row, id: string): void {
  const [glue, param, author] = [row.word('glue_type').toUpperCase(), row.text('executor_param'), row.word('author')];
  entry.set({
    title: titleOf(row.text('job_desc') || row.text('name')),
    description: author && `Author: ${author}`,
  });
  if (glue === 'BEAN') {
    if (row.word('executor_handler') === '') throw new LeftOut('it has no handler');
    entry.set({ type: row.word('executor_handler'), payload_text: param });
  } else {
    if (!glue.startsWith('GLUE_')) throw new LeftOut(`its glue_type ${quoted(glue)} is not known`);
    entry.set({ type: 'xxl.glue', payload_json: { type: glue, source: row.text('glue_source'), param } });
    entry.note('GLUE runs only if the bridge has --allow-glue');
  }
  entry.set({ ext_params: { 'xxl.job_id': id } });
  if (row.word('alarm_email') !== '') entry.note('its alarm addresses are not taken; add an alert rule');
}

function mapTimes(entry: Entry, row: Row): void {
  // Before 2.3, every job has a cron expression.
  const [type, setting] = row.has('schedule_type')
    ? [row.word('schedule_type'), row.word('schedule_conf')]
    : ['CRON', row.word('job_cron')];
  const isRunning = row.flag('trigger_status');
  if (type === 'NONE') return entry.set(withoutTimes);
  if (isRunning) entry.storedNext = row.number('trigger_next_time');
  if (type === 'CRON') entry.cron(setting);
  else if (type === 'FIX_RATE' && /^\d+$/.test(setting))
    entry.set({ repeat_interval: Number(setting) * 1_000, repeat_count: -1, trigger_time: timeOf(entry.storedNext) });
  else throw new LeftOut(`its schedule ${quoted(`${type} ${setting}`)} is not known`);
  if (!isRunning) entry.set({ suspended: true });
  if (row.word('misfire_strategy') !== 'FIRE_ONCE_NOW') entry.set({ misfire_policy: { action: 'SKIP' } });
}

function mapPolicies(entry: Entry, row: Row): void {
  const [routeName, retries] = [row.word('executor_route_strategy'), row.number('executor_fail_retry_count')];
  const route = lookUp(routes, routeName);
  const note = route === undefined ? `its routing ${quoted(routeName)} becomes the next free executor` : route.note;
  if (note !== undefined) entry.note(note);
  if (retries > maxRetries) entry.note(`its ${retries} retries become ${maxRetries}`);
  entry.set({
    blocking_policy:
      lookUp(blockingPolicies, row.word('executor_block_strategy')) ?? blockingPolicies['SERIAL_EXECUTION'],
    execution_timeout: Math.max(row.number('executor_timeout'), 0) * 1_000 || undefined,
    ...(retries > 0
      ? { max_retry_times: Math.min(retries, maxRetries), retry_policy: { delay: retryDelayMs } }
      : { on_worker_loss: 'FAIL' }),
    ...route?.fields,
  });
}

function mapChildren(entry: Entry, row: Row, entries: ReadonlyMap<string, Entry>): void {
  const ids = new Set(
    row
      .text('child_jobid')
      .match(/\d+(\.0+\b)?/g)
      ?.map(Number),
  );
  const followers: string[] = [];
  for (const id of ids) {
    const child = entries.get(`xxl-${id}`);
    const lack = (reason: string): void => entry.note(`its child job ${id} is not started: ${reason}`);
    if (child === undefined || child.leftOut !== undefined) lack('it is not imported');
    else if (child.job['node_group'] !== entry.job['node_group']) lack('it is in another group; use a workflow');
    else if (startedBy(child, entries).has(entry)) lack('they would start each other for ever');
    else if (followers.length === maxFollowers) lack(`a job has at most ${maxFollowers} followers`);
    else followers.push(`xxl-${id}`);
  }
  if (followers.length === 0) return;
  entry.set({ followers });
  if ('sharding' in entry.job) entry.note('its children start once, after all executors have succeeded');
}

/** The entry and all that follow it, directly or not. */
function startedBy(first: Entry, entries: ReadonlyMap<string, Entry>): Set<Entry> {
  const started = new Set([first]);
  for (const { job } of started)
    for (const task of (job['followers'] ?? []) as string[]) started.add(entries.get(task) ?? first);
  return started;
}
