/*
 * The filters of runs that no index covers. ListInstances, RetryJobs and CancelJobs all apply them here, so a change matches
 * no run that the list leaves out.
 */
import { invalidField } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { ListInstancesRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import { isId } from '../../../../shared/ids.ts';
import { withoutOutput } from '../../../../shared/job/failure-output.ts';
import { asKey } from '../../../../shared/job/names/hashed-names.ts';
import { searchText } from '../../../../shared/job/names/name-rule.ts';
import { mainKeyOf, storedKeyOf } from '../../store/key-store.ts';
import { pageBytes } from '../../store/page.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { causeOf } from './failure-cause.ts';
import { FailureStates, type RepairStore } from './repairs/failure-states.ts';
import { TextSearch } from './text-search.ts';
import { type JobTexts, runsWithTexts } from './titles.ts';

type Fields = ListInstancesRequest__Output;

/** The fields of a request that the filter reads. Some exist only for ended runs, and some only for live ones. */
export type RowFilter = Pick<
  Fields,
  'task_id' | 'limit_key' | 'text' | 'in_payloads' | 'not_in_output' | 'min_duration'
> &
  Partial<Pick<Fields, 'cause' | 'failure_state' | 'in_backoff' | 'parent' | 'with_parts'>>;

/** Throws INVALID_ARGUMENT. */
export function checkRowFilter({
  text,
  limit_key: key,
  parent,
  task_id: taskId,
  min_duration: minMs,
}: RowFilter): void {
  searchText(text, 'text');
  searchText(key, 'limit_key');
  if (parent && (!isId(parent) || taskId !== ''))
    throw invalidField('parent', `parent is ${quoted(parent)}; give the id of a run, and no task_id`);
  if (minMs < 0) throw invalidField('min_duration', `min_duration is ${minMs}; use milliseconds, or 0 for any`);
}

/** Whether the filter has `limit_key`, `failure_state`, `in_backoff` or `min_duration`. */
export function hasRowFilter({
  limit_key: key,
  failure_state: state,
  in_backoff: inBackoff,
  min_duration: minMs,
}: RowFilter): boolean {
  return Boolean(key || inBackoff || minMs || (state && state !== 'FAILURE_STATE_UNSPECIFIED'));
}

/** Applies one filter to the pages of one call. */
export class RowMatcher {
  readonly #store: RepairStore;
  readonly #filter: RowFilter;
  readonly #failures: FailureStates;

  constructor(store: RepairStore, filter: RowFilter) {
    this.#store = store;
    this.#filter = filter;
    this.#failures = new FailureStates(store);
  }

  /** Returns all matching rows, in their order. */
  async all(rows: readonly InstanceRow[], now: number): Promise<InstanceRow[]> {
    const matching: InstanceRow[] = [];
    for (let left = rows; left.length > 0;) {
      const { found, stoppedAt } = await this.first(left, now);
      matching.push(...found);
      left = stoppedAt === undefined ? [] : left.slice(left.findIndex(({ id }) => id === stoppedAt.id) + 1);
    }
    return matching;
  }

  /** Returns the matching rows. If their jobs are too large to be read at once, `stoppedAt` is the last row that it has read. */
  async first(
    rows: readonly InstanceRow[],
    now: number,
  ): Promise<{ found: InstanceRow[]; stoppedAt?: InstanceRow | undefined }> {
    const { text, in_payloads: inPayloads, not_in_output: hidesOutput } = this.#filter;
    const fitting = await this.#inFailureState(this.#byColumns(rows, now));
    if (text === '') return { found: fitting };
    const wanted = new TextSearch(text);
    const hasText = (row: InstanceRow & JobTexts): boolean => {
      const message = hidesOutput ? withoutOutput(row.message) : row.message;
      return (
        row.id === text || wanted.isIn(row.taskId, row.originalTaskId, row.type, row.title, row.description, message)
      );
    };
    const described = await runsWithTexts(this.#store, fitting, pageBytes);
    const jobs = inPayloads ? await this.#store.status.findJobs(described.map(({ id }) => id)) : undefined;
    const read = described.slice(0, jobs?.length);
    return {
      found: read.filter((row, i) => hasText(row) || (jobs !== undefined && wanted.isInJob(jobs[i] as Buffer))),
      stoppedAt: read.length < fitting.length ? read.at(-1) : undefined,
    };
  }

  #byColumns(rows: readonly InstanceRow[], now: number): InstanceRow[] {
    const { parent, with_parts: withParts, in_backoff: inBackoff, cause, min_duration: minMs } = this.#filter;
    // A typed job has a hash in place of a long key.
    const key = storedKeyOf(asKey(this.#filter.limit_key));
    return rows.filter(
      (row) =>
        (inBackoff ? row.inBackoff : parent || withParts || row.parent === undefined) &&
        (!cause || causeOf(row) === cause) &&
        (key === '' || mainKeyOf(row.limitKey ?? '') === key) &&
        (minMs === 0 || (row.lastAttempt && (row.endedAt || now) - row.lastAttempt.assignedAt >= minMs)),
    );
  }

  async #inFailureState(rows: InstanceRow[]): Promise<InstanceRow[]> {
    const { failure_state: wanted = 'FAILURE_STATE_UNSPECIFIED' } = this.#filter;
    if (wanted === 'FAILURE_STATE_UNSPECIFIED') return rows;
    await this.#failures.add(rows);
    return rows.filter((row) => this.#failures.fieldsOf(row).failure_state === wanted);
  }
}
