/* Finds the run that a rerun repeats, and the id that it gets. */
import { derivedId } from '../../../../shared/ids.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { RetryJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import { jobOf } from '../waiting/run-state.ts';
import { checkCoverage } from '../schedules/edits/period-coverage.ts';
import { hasFailed } from '../../core/reads/failure-cause.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { mayHaveDoneWork, type ObstacleStore } from '../../core/history/done-work.ts';
import { hasDroppedWork } from '../../core/history/withdrawn-rerun.ts';
import { runsEachPeriodOnce } from './rival-runs.ts';

type Store = ObstacleStore & WithStatus<'findSchedule' | 'findPastPeriods'>;

export interface RerunTarget {
  /** The run whose job and work the new run takes: the named one, or its cancelled rerun if that has got further. */
  source: InstanceRow;
  /** The id of the new run. It follows from the stored runs, so a repeated call starts nothing twice. */
  id: string;
  /** The run with that id, if there is one. */
  known: InstanceRow | undefined;
  /** Whether the new run is only a sample, and so no repair of the ended one. */
  isSample: boolean;
}

/** Whether a run has ended without an outcome of its own, as by a cancel. */
export function isWithdrawn(run: Pick<InstanceRow, 'state' | 'endedAt'>): boolean {
  return run.endedAt > 0 && run.state !== 'SUCCEEDED' && !hasFailed(run);
}

/**
 * Returns the target for a run that was read with its job. Throws INVALID_ARGUMENT, and NOT_CHANGEABLE if the run was
 * retried before with another payload.
 */
export async function targetOf(
  store: Store,
  row: InstanceRow,
  request: RetryJobsRequest__Output,
): Promise<RerunTarget> {
  const { payload } = request;
  if (await isNewSample(store, row, request)) {
    const id = derivedId(`sample of ${row.id} ${payload?.toString('base64')}`, row.endedAt);
    return { source: row, id, known: await store.status.findInstance({ id }), isSample: true };
  }
  const target = await afterWithdrawn(store, row, request);
  const { known } = target;
  if (known === undefined || payload === undefined || payload.equals(jobOf(known).payload)) return target;
  throw new LtsError(
    'NOT_CHANGEABLE',
    `nothing was started, because run ${row.id} has already been retried as ${known.id}, which is ${known.state}; give the payload to a retry of that run`,
  );
}

/** Follows the chain of reruns past those that were cancelled, and those that have dropped saved work by mistake. */
async function afterWithdrawn(store: Store, row: InstanceRow, request: RetryJobsRequest__Output): Promise<RerunTarget> {
  for (let [source, id] = [row, rerunIdOf(row)]; ;) {
    const known = await store.status.findInstance({ id });
    const isDropped = known !== undefined && !request.from_start && (await hasDroppedWork(store, source, known));
    if (known === undefined || !(isDropped || isWithdrawn(known))) return { source, id, known, isSample: false };
    // It may have got messages while it waited.
    const hasMessages = known.passesMessages && jobOf(known).repeats !== '';
    if (!isDropped && (hasMessages || (await mayHaveDoneWork(store, known.id)))) source = known;
    id = rerunIdOf(known);
  }
}

/** Whether a request makes a sample of a run that is none. Throws unless it says what a new payload means for a period. */
async function isNewSample(store: Store, row: InstanceRow, request: RetryJobsRequest__Output): Promise<boolean> {
  const { payload, sample: isSample, whole_period: isWhole } = request;
  if (payload === undefined && !isSample && !isWhole) return false;
  const job = jobOf(row);
  if (job.sample && isWhole)
    throw new LtsError('INVALID_ARGUMENT', `run ${row.id} is a sample; to run its whole period, trigger the schedule`);
  if (job.sample) return false;
  const mayHavePeriod = row.parent === undefined && (row.scheduledAt > 0 || job.data_period !== null);
  const hasOwnData = payload !== undefined && (isSample || !payload.equals(job.payload));
  checkCoverage(row.taskId, mayHavePeriod && (await runsEachPeriodOnce(store, row)), { hasOwnData, isSample, isWhole });
  return isSample;
}
