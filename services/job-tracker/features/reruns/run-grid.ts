import { lruCache } from '../../../../shared/lru-cache.ts';
import { nameOfBounds } from '../../../../shared/calendar/period-names.ts';
import type { PeriodSummary } from '../../../../shared/grpc/generated/lts/v1/PeriodSummary.ts';
import type { RunSummary } from '../../../../shared/grpc/generated/lts/v1/RunSummary.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { storedSteps } from '../../core/reads/stored-steps.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import {
  type ListedPeriod,
  listPeriods,
  type PeriodListDeps,
  readRuns,
  readSchedule,
  recentCount,
} from './list-periods.ts';

type Cells = Pick<PeriodSummary, 'run' | 'steps'>;

const maxSteps = 100;
/** The cells of ended workflows by id. */
const cache = lruCache<string, Cells>(1_000);

/** Returns the last periods or runs of a schedule with their steps, oldest first. Throws NOT_FOUND. */
export async function runGrid(
  deps: PeriodListDeps,
  name: Pick<InstanceRow, 'nodeGroup' | 'taskId'>,
): Promise<PeriodSummary[]> {
  const schedule = await readSchedule(deps, name);
  const listed: ListedPeriod[] = schedule.record
    ? await listPeriods(deps, schedule, '')
    : (await readRuns(deps, schedule.row, recentCount))
        .map((row) => ({
          row,
          scheduled_time: row.scheduledAt || row.createdAt,
          period: row.period ? nameOfBounds(row.period) : '',
        }))
        .toSorted((a, b) => a.scheduled_time - b.scheduled_time || a.row.seq - b.row.seq);
  const columns: PeriodSummary[] = [];
  for (const { row, ...column } of listed)
    columns.push({ ...column, ...(row && (cache.get(row.id) ?? (await cellsOf(deps, row)))) });
  return columns;
}

export function toRunSummary(
  { id, state, endedAt, lastAttempt }: InstanceRow,
  begunAt = lastAttempt?.assignedAt,
): RunSummary {
  return { instance_id: id, state: `INSTANCE_STATE_${state}`, duration: begunAt ? Math.max(0, endedAt - begunAt) : 0 };
}

async function cellsOf({ store }: PeriodListDeps, run: InstanceRow): Promise<Cells> {
  if (run.type !== builtInTypes.workflow) return { run: toRunSummary(run) };
  const parts = [...(await storedSteps(store, run, null)).parts];
  const rank = ({ state }: RunSummary): number => Number(state === 'INSTANCE_STATE_SUCCEEDED');
  const steps = parts
    .map(([name, { row }]) => ({ ...toRunSummary(row), name }))
    .toSorted((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1));
  const cells = {
    run: toRunSummary(run, Math.min(...parts.map(([, { row }]) => row.createdAt))),
    steps: steps.slice(0, maxSteps),
  };
  if (run.endedAt > 0 && parts.every(([, { row }]) => row.endedAt > 0)) cache.set(run.id, cells);
  return cells;
}
