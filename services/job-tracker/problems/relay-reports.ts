/** The problems of outboxes. Relays report to any tracker, and the owner of partition 0 judges the stored reports. */
import { invalidField, LtsError } from '../../../shared/errors/lts-error.js';
import type { ReceivedOf } from '../../../shared/grpc/methods.js';
import { goneKeptMs } from '../../../shared/problems/problem-kinds.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { Catalog, DocumentKind } from '../catalog/catalog.js';
import type { Finding } from './problem.js';

/** The last report on one database. */
interface RelayReport {
  caller: string;
  database: string;
  at: number;
  refused: number;
  oldestAgeMs: number;
}

export interface RelayReportDeps {
  catalog: Catalog;
  clock: Pick<Clock, 'now'>;
}

/** By the caller and the database, so that no token can overwrite the reports of another. */
const relayReports: DocumentKind<RelayReport> = 'relay-report';

/** Time without a report after which no relay reads a database. Relays report every 10 s. */
export const relayGoneAfterMs = 40_000;
const oldAfterMs = 300_000;
const maxDatabaseLength = 200;
const maxDatabasesOfCaller = 1_000;

/** Stores a report. Throws INVALID_ARGUMENT. */
export async function reportRelay(
  { catalog, clock }: RelayReportDeps,
  { database, refused, oldest_age: oldestAgeMs }: ReceivedOf<'AdminService/ReportRelay'>,
  caller: string,
): Promise<void> {
  if (database === '' || database.length > maxDatabaseLength)
    throw invalidField('database', `database has ${database.length} characters; give 1 to ${maxDatabaseLength}`);
  const name = JSON.stringify([caller, database]);
  const before = await catalog.find(relayReports, name);
  const ofCaller = before
    ? []
    : [...catalog.documents(relayReports).values()].filter(({ value }) => value.caller === caller);
  if (ofCaller.length >= maxDatabasesOfCaller)
    throw new LtsError('INVALID_ARGUMENT', `one token can report on at most ${maxDatabasesOfCaller} databases`);
  // If another relay of the same database has written meanwhile, its report is as good.
  await catalog.put(relayReports, name, { caller, database, at: clock.now(), refused, oldestAgeMs }, before);
}

/**
 * Returns the problems of all outboxes, and forgets those that have had no relay for a day.
 *
 * @param isSettled whether relays have had time to reach this tracker
 */
export async function relayFindings({ catalog, clock }: RelayReportDeps, isSettled: boolean): Promise<Finding[]> {
  const now = clock.now();
  const entries = [...catalog.documents(relayReports).values()];
  const isFresh = ({ at }: RelayReport): boolean => now - at < relayGoneAfterMs;
  // A relay may have got another token.
  const read = new Set(entries.filter(({ value }) => isFresh(value)).map(({ value }) => value.database));
  const findings: Finding[] = [];
  for (const entry of entries) {
    const { database: subject, at, refused, oldestAgeMs } = entry.value;
    if (isSettled && Math.abs(now - at) > goneKeptMs) await catalog.delete(entry);
    else if (isFresh(entry.value) || !read.has(subject)) {
      if (refused > 0) findings.push({ kind: 'OUTBOX_REFUSED', subject, count: refused, cause: causes.refused });
      if (oldestAgeMs >= oldAfterMs) findings.push({ kind: 'OUTBOX_OLD', subject, cause: causes.old });
      if (isSettled && !read.has(subject)) findings.push({ kind: 'RELAY_GONE', subject, cause: causes.gone });
    }
  }
  return findings;
}

/** The errors of rows are not among them, because everybody who reads problems would see parts of the jobs. */
const causes = {
  refused:
    'the jobs in these rows do not run; see the errors with lts outbox status, fix the cause, and run lts outbox resend',
  old: 'the scheduler does not accept the jobs, or the relay cannot delete their rows; see the log of the relay',
  gone: 'the relay has stopped, or cannot reach the database or a tracker; new rows wait until a relay runs again',
};
