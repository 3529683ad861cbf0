/** The problems of outboxes. Relays report to any tracker, and the owner of partition 0 judges the stored reports. */
import { GroupSet } from '../../../../shared/access/group-set.ts';
import { isGrant } from '../../../../shared/access/rights.ts';
import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { ReceivedOf } from '../../../../shared/grpc/methods.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Catalog, DocumentKind } from '../../store/catalog/catalog.ts';
import type { Finding } from './problem.ts';

/** The last report on one database. */
interface RelayReport {
  caller: string;
  database: string;
  /** The groups that have its problems, as names or prefixes with `*`. A report of 0.25.0 has none. */
  groups?: string[];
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
const maxLimits = 100;

/**
 * Stores a report. Throws INVALID_ARGUMENT.
 *
 * @param allowed the groups of the caller's token
 */
export async function reportRelay(
  { catalog, clock }: RelayReportDeps,
  { database, refused, oldest_age: oldestAgeMs, node_groups: limits }: ReceivedOf<'AdminService/ReportRelay'>,
  caller: string,
  allowed = new GroupSet(['*']),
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
  await catalog.put(
    relayReports,
    name,
    { caller, database, groups: groupsOf(allowed, limits), at: clock.now(), refused, oldestAgeMs },
    before,
  );
}

/** Returns the groups of a token, or those of them that its relay names. */
function groupsOf(allowed: GroupSet, limits: readonly string[]): string[] {
  const named = limits.filter((pattern) => isGrant(`submit:${pattern}`) && allowed.includes(pattern));
  const groups = named.length > 0 && named.length <= maxLimits ? new GroupSet(named) : allowed;
  return groups.isAll ? ['*'] : groups.patterns;
}

/** Deletes all reports on an outbox. Throws NOT_FOUND. */
export async function retireOutbox(catalog: Catalog, database: string): Promise<void> {
  await catalog.refresh();
  const entries = [...catalog.documents(relayReports).values()].filter(({ value }) => value.database === database);
  if (entries.length === 0)
    throw new LtsError('NOT_FOUND', `no relay has reported on the outbox ${quoted(database)}; see lts problem list`);
  // If a relay has reported meanwhile, its outbox stays.
  for (const entry of entries) await catalog.delete(entry);
}

/**
 * Returns the problems of all outboxes, one for each group of a report. Forgets a report only if another relay has taken over.
 *
 * @param isSettled whether relays have had time to reach this tracker
 */
export async function relayFindings({ catalog, clock }: RelayReportDeps, isSettled: boolean): Promise<Finding[]> {
  const now = clock.now();
  const entries = [...catalog.documents(relayReports).values()];
  const isFresh = ({ at }: RelayReport): boolean => Math.abs(now - at) < relayGoneAfterMs;
  const fresh = Map.groupBy(entries.map(({ value }) => value).filter(isFresh), ({ database }) => database);
  const findings: Finding[] = [];
  for (const entry of entries) {
    const { database: subject, groups = ['*'], refused, oldestAgeMs } = entry.value;
    const isGone = !isFresh(entry.value);
    // A relay may have got another token, which speaks only for its own groups.
    const served = new GroupSet((fresh.get(subject) ?? []).flatMap((report) => report.groups ?? ['*']));
    const open = groups.filter((group) => !isGone || (entry.value.groups ? !served.includes(group) : served.isEmpty));
    if (open.length === 0) await catalog.delete(entry);
    for (const group of open) {
      const about = { subject, node_group: group === '*' ? '' : group };
      if (refused > 0) findings.push({ ...about, kind: 'OUTBOX_REFUSED', count: refused, cause: causes.refused });
      if (oldestAgeMs >= oldAfterMs) findings.push({ ...about, kind: 'OUTBOX_OLD', cause: causes.old });
      if (isSettled && isGone) findings.push({ ...about, kind: 'RELAY_GONE', cause: causes.gone });
    }
  }
  return findings;
}

/** The errors of rows are not among them, because everybody who reads problems would see parts of the jobs. */
const causes = {
  refused:
    'the jobs in these rows do not run; see the errors with lts outbox status, fix the cause, and run lts outbox resend',
  old: 'the scheduler does not accept the jobs, or the relay cannot delete their rows; see the log of the relay',
  gone: 'the relay has stopped, or cannot use the database or reach a tracker; new rows wait until a relay runs again. If the outbox is no longer in use, run lts outbox retire',
};
