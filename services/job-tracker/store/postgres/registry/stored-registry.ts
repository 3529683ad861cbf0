/** Access to the registry's tables without a session, for the opening and the tools of a store. */
import type { Member, RegistryKind } from '../../../../../shared/registry/registry.ts';
import { admitRegistry } from '../../named-registry.ts';
import type { Connection } from '../connections/connection.ts';
import { memberList, membersOf } from './entries.ts';

/** Returns the registry that the store names. The schema may be of an earlier release. */
export async function namedRegistry(connection: Connection): Promise<string | undefined> {
  const { rows } = await connection.query<{ registry: string | null }>(
    `SELECT to_jsonb(m) ->> 'registry' AS registry FROM lts.meta m`,
    undefined,
  );
  return rows[0]?.registry ?? undefined;
}

/** Returns the trackers that hold partitions. */
export async function holders(connection: Connection): Promise<string[]> {
  const { rows } = await connection.query<{ node_id: string }>(
    'SELECT DISTINCT node_id FROM lts.ownership WHERE node_id IS NOT NULL ORDER BY 1',
    undefined,
  );
  return rows.map((row) => row.node_id);
}

/** Refuses a tracker of another registry, and names that of the first one. Runs inside `alone`. */
export async function requireRegistry(connection: Connection, server: string, own: RegistryKind): Promise<void> {
  if (await admitRegistry(server, await namedRegistry(connection), own, () => holders(connection)))
    await connection.query('UPDATE lts.meta SET registry = $1', [own]);
}

/** Names another registry, or none yet, and forgets all that the former one has stored here. */
export async function replaceRegistry(connection: Connection, kind: RegistryKind | null): Promise<void> {
  await connection.query(
    `WITH sessions AS (DELETE FROM lts.registry_session), documents AS (DELETE FROM lts.registry_document)
     UPDATE lts.meta SET registry = $1`,
    [kind],
  );
}

/** Returns the trackers whose leases have not run out. */
export async function leasedTrackers(connection: Connection): Promise<Member[]> {
  if ((await namedRegistry(connection)) !== 'postgres') return [];
  const { rows } = await connection.query<{ data: string }>(
    `SELECT data FROM lts.registry_entry JOIN lts.registry_session USING (session)
     WHERE list = $1 AND clock_timestamp() BETWEEN renewed_at - timeout AND renewed_at + timeout`,
    [memberList('job-tracker')],
  );
  return membersOf(rows);
}

/** Forgets the trackers of a restored store with their assignment, whose addresses may be those of the original. */
export async function forgetTrackers(connection: Connection): Promise<void> {
  if ((await namedRegistry(connection)) !== 'postgres') return;
  await connection.query(
    `WITH sessions AS (DELETE FROM lts.registry_session)
     DELETE FROM lts.registry_document WHERE path IN ('assignment', 'trackers')`,
    undefined,
  );
}
