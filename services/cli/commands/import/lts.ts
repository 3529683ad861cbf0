import { parseExactly } from '../../../../shared/text/exact-json.ts';
import { Entry, type ImportContext, LeftOut, timeOf } from './entry.ts';
import { readTables } from './tables/read-tables.ts';
import type { Row, TableSpec } from './tables/tables.ts';

const tableOf = (name: string): TableSpec => ({
  name,
  required: ['task_id', 'task_tracker_node_group', 'ext_params', 'cron_expression'],
  optional: [
    ...['priority', 'max_retry_times', 'rely_on_prev_cycle', 'submit_node_group', 'need_feedback'],
    ...['internal_ext_params', 'trigger_time', 'repeat_count', 'repeated_count', 'repeat_interval'],
  ],
});
const suspendedTable = tableOf('lts_suspend_job_queue');
const specs = [tableOf('lts_cron_job_queue'), tableOf('lts_repeat_job_queue'), suspendedTable];

const defaultPriority = 100;

/** Maps the cron, repeat and suspended jobs of LTS for Java. Throws UsageError. */
export async function ltsEntries(files: readonly string[], context: ImportContext): Promise<Entry[]> {
  const tables = await readTables(files, specs);
  return specs.flatMap((spec) =>
    tables.rows(spec).map((row) => {
      const [task, group] = [row.word('task_id'), row.word('task_tracker_node_group')];
      return new Entry(`${group}/${task}`, context).map((entry) => {
        entry.name(task, group);
        mapJob(entry, row);
        if (spec === suspendedTable) entry.set({ suspended: true });
      });
    }),
  );
}

function mapJob(entry: Entry, row: Row): void {
  const params = paramsOf(row, 'ext_params');
  const priority = row.number('priority', defaultPriority);
  const receiver = row.flag('need_feedback') ? row.word('submit_node_group') : '';
  const overlaps = !row.flag('rely_on_prev_cycle', true);
  entry.set({
    ext_params: Object.keys(params).length > 0 ? params : undefined,
    priority: priority === defaultPriority ? undefined : priority,
    max_retry_times: row.number('max_retry_times') || undefined,
    ...(receiver !== '' && { need_feedback: true, submit_node_group: receiver }),
    ...(overlaps && { rely_on_prev_cycle: false }),
  });
  if (row.word('cron_expression') === '') return mapRepeat(entry, row, overlaps);
  entry.cron(row.text('cron_expression'));
  entry.storedNext = row.number('trigger_time');
}

function mapRepeat(entry: Entry, row: Row, overlaps: boolean): void {
  const [count, interval] = [row.number('repeat_count'), row.number('repeat_interval')];
  const left = count - row.number('repeated_count');
  if (count >= 0 && left <= 0) throw new LeftOut('it has had all its runs');
  const first =
    Number(paramsOf(row, 'internal_ext_params')['__LTS_Repeat_Job_First_Fire_Time']) || row.number('trigger_time');
  entry.set({ repeat_interval: interval, repeat_count: count < 0 ? -1 : left, trigger_time: timeOf(first) });
  // With overlapping runs, the source counts the times of the grid, not the runs.
  if (overlaps && count > 0 && first > 0) entry.set({ end_time: timeOf(first + (count - 1) * interval) });
}

function paramsOf(row: Row, column: string): Record<string, string> {
  let parsed: unknown;
  try {
    parsed = parseExactly(row.word(column) || 'null', (digits) => digits) ?? {};
  } catch {
    // The parser's message would show a part of the text.
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw new LeftOut(`its ${column} are no JSON object`);
  return Object.fromEntries(
    Object.entries(parsed).flatMap(([name, value]: [string, unknown]) =>
      value === null ? [] : [[name, typeof value === 'string' ? value : JSON.stringify(value)]],
    ),
  );
}
