import type { Caller } from '../../../shared/access/caller.ts';
import { Rights } from '../../../shared/access/rights.ts';
import { type GroupOf, submitErrors } from '../../../shared/access/submit-guard.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { readGivenFields } from '../../../shared/grpc/codecs/job-codec.ts';
import { jobFieldRows } from '../../../shared/job/job-fields.ts';
import { setFields } from '../../../shared/job/job-tree.ts';
import type { RelayTable, WaitingRow } from '../transactional/relay-table.ts';

const scriptRows = jobFieldRows.filter(([name]) => name === 'script');

/**
 * Returns the table for a relay inside the scheduler, which has no token of its own. Its rows get the checks of a token
 * with the role submit for these groups, and may have no script.
 */
export function restrictedTable(table: RelayTable, groups: readonly string[], groupOf: GroupOf): RelayTable {
  const caller: Caller = { name: 'the built-in relay', rights: new Rights(groups.map((group) => `submit:${group}`)) };
  return {
    requireLive: () => table.requireLive(),
    peek: (skipped) => table.peek(skipped),
    page: async (skipped, lastSeq) => withRefusals(await table.page(skipped, lastSeq), caller, groupOf),
    remove: (rows) => table.remove(rows),
    refuse: (row, error) => table.refuse(row, error),
    counts: () => table.counts(),
    countOldRows: () => table.countOldRows(),
    lease: (holder) => table.lease(holder),
    release: (holder) => table.release(holder),
  };
}

async function withRefusals(rows: readonly WaitingRow[], caller: Caller, groupOf: GroupOf): Promise<WaitingRow[]> {
  const lookups: Promise<unknown>[] = [];
  const notedGroupOf: GroupOf = (id) => {
    const lookup = groupOf(id);
    lookups.push(lookup);
    return lookup;
  };
  const errors = await submitErrors(
    caller,
    rows.map(({ job }) => job),
    notedGroupOf,
  );
  // A lookup that has failed says nothing about its row, so it fails the whole page.
  await Promise.all(lookups);
  return rows.map((row, at) => {
    const error = errors[at];
    return { ...row, job: error === undefined ? unlessScript(row.job) : withAdvice(error) };
  });
}

function unlessScript(job: WaitingRow['job']): WaitingRow['job'] {
  if (job instanceof LtsError || setFields(readGivenFields(job), scriptRows).length === 0) return job;
  return new LtsError('NOT_PERMITTED', 'the built-in relay submits no script; run "lts relay" for that');
}

function withAdvice(error: LtsError): LtsError {
  if (!error.message.includes('needs the role submit')) return error;
  return new LtsError(error.reason, `${error.message}; add the group to --outbox-groups`);
}
