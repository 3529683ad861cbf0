import type { InstanceFilter } from '../../status-store.ts';
import { stateCodes } from '../../common/codes.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { findBackoffs } from '../failures.ts';
import { own } from '../function-sets.ts';

/** Arrivals that may match, newest first. None is missing from `reached` on. */
export interface Found {
  seqs: number[];
  /** 0 means that the search is complete. */
  reached: number;
}

const findSelect = `SELECT seqs, reached FROM ${own}find_runs($1, $2, $3, $4, $5, $6, $7, $8, $9)`;

const allStates = Object.values(stateCodes);

/** The states of a filter. Without states it means all. */
export function codesOf({ states }: Pick<InstanceFilter, 'states'>): number[] {
  return states.length === 0 ? allStates : states.map((state) => stateCodes[state]);
}

/** Finds about as many runs as wanted before an arrival that may match a filter. The caller has to check each. */
export async function findRuns(
  run: RunStatement,
  filter: Omit<InstanceFilter, 'before' | 'limit'>,
  before: number,
  want: number,
): Promise<Found> {
  const { nodeGroup, taskId, type = '', worker = '', from = 0, until = Number.MAX_SAFE_INTEGER } = filter;
  if (filter.inBackoff) {
    const seqs = await findBackoffs(run, nodeGroup, before, want);
    return { seqs, reached: seqs.length < want ? 0 : (seqs.at(-1) ?? 0) };
  }
  const values = [nodeGroup, taskId, type, worker, codesOf(filter), from, until, before, want];
  const { rows } = await run<Found & Record<string, unknown>>(findSelect, values);
  return rows[0] ?? { seqs: [], reached: 0 };
}
