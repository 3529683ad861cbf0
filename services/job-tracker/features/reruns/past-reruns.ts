import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { ObstacleStore } from '../../core/history/done-work.ts';
import { closesPeriod, periodOfRow } from '../../core/reads/run-periods.ts';
import { slotOfKind } from '../schedules/periods/slots.ts';
import { parseLedger, withRepeated, withRun } from '../schedules/periods/stored-ledger.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

type Store = Pick<QueueStore, 'changePastPeriods'> & ObstacleStore & WithStatus<'findPastPeriods'>;

interface NewRun {
  id: string;
  job: Buffer;
}

interface LedgerChange {
  from: string;
  to: string;
}

/**
 * Enters reruns into the ledger of an ended schedule, so that the next schedule of the task does not repeat their
 * periods. The entry comes before the run: a crash in between leaves a run of unknown outcome, of which a submit warns.
 */
export class PastReruns {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Whether the rerun of a run may need an entry. */
  async concerns(row: InstanceRow, job: Buffer): Promise<boolean> {
    const { data_period: period, sample: isSample } = decodeJob(job);
    if (row.parent !== undefined || !period || isSample) return false;
    return row.scheduledAt > 0 || (await this.#store.status.findPastPeriods(row.nodeGroup, row.taskId)) !== undefined;
  }

  /**
   * Enters the rerun of a run, then starts it. The entry stays if `start` rejects, since the run may be stored. The
   * caller holds the task's repair lock.
   *
   * @param rerun the id and the job of the new run
   */
  async run<T>(
    row: InstanceRow,
    rerun: NewRun,
    start: () => Promise<T>,
    isRefused: (result: T) => boolean,
  ): Promise<T> {
    const change = await this.#enter(row, rerun);
    const result = await start();
    if (change && isRefused(result)) await this.#write(row, { from: change.to, to: change.from });
    return result;
  }

  async #enter(row: InstanceRow, { id, job }: NewRun): Promise<LedgerChange | undefined> {
    const { period } = periodOfRow(decodeJob(job), row);
    for (;;) {
      const from = (await this.#store.status.findPastPeriods(row.nodeGroup, row.taskId))?.periods;
      const slot = period && slotOfKind(parseLedger(from)?.kind ?? '', period);
      if (from === undefined || slot === undefined) return undefined;
      const to = withRun((await closesPeriod(this.#store, row)) ? withRepeated(from, slot) : from, [slot, id]);
      if (await this.#write(row, { from, to })) return { from, to };
    }
  }

  #write({ nodeGroup, taskId }: InstanceRow, { from, to }: LedgerChange): Promise<boolean> {
    return this.#store.changePastPeriods({ nodeGroup, taskId, from, periods: to, mayHaveRuns: true });
  }
}
