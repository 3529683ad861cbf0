import { filterOf } from '../components/run-filters.tsx';
import { type CsvColumn, csvTime, csvZone, saveCsv } from '../save-csv.ts';
import { stateOf } from '../components/state.tsx';
import { route } from '../state/address.ts';
import { num, type Run } from '../state/calls.ts';

/** Columns of the export. The headings are the contract's field names, in every language. */
const columns: readonly CsvColumn<Run>[] = [
  ['instance_id', (run) => run.instance_id],
  ['task_id', (run) => run.job?.task_id],
  ['node_group', (run) => run.job?.node_group],
  ['type', (run) => run.job?.type],
  ['state', stateOf],
  ['attempt', (run) => num(run.attempt)],
  ['task_tracker', (run) => run.last_task_tracker ?? run.task_tracker],
  ['created_at', (run) => csvTime(run.created_at)],
  ['due_at', (run) => csvTime(run.due_at)],
  ['ended_at', (run) => csvTime(run.ended_at)],
  ['message', (run) => run.message],
  ['failed_steps', (run) => num(run.failed_steps)],
  csvZone,
];

/** Saves all runs that match the page's filter as CSV. */
export function saveRuns(): void {
  const request = filterOf(route.value.query);
  saveCsv({
    name: 'runs',
    method: 'AdminService/ListInstances',
    request,
    itemsOf: (page) => page.instances,
    columns,
  });
}
