import type pg from 'pg';
import type { StoreWarning } from '../../store-health.ts';

/** Levels at which a commit waits for a standby that is named as synchronous. */
const waitingLevels = ['remote_write', 'on', 'remote_apply'];

/**
 * Explains why a confirmed commit may be on one server only, so that a failover to a replica could lose it. Undefined
 * when that cannot happen, or when there is no replica and none is required. Programs that only archive the log
 * (pg_receivewal, Barman) and logical subscribers do not count as replicas.
 * A user without pg_monitor sees only that a replica exists.
 */
export async function acksNotReplicated(
  query: <R extends pg.QueryResultRow>(text: string) => Promise<pg.QueryResult<R>>,
  demanded: boolean,
): Promise<StoreWarning | undefined> {
  const { rows } = await query<{ replicas: number; names: string; level: string; messages: string }>(
    `SELECT (SELECT count(*) FROM pg_stat_replication WHERE (state IS NULL OR replay_lsn IS NOT NULL)
         AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'logical' AND active_pid = pid)) AS replicas, current_setting('synchronous_standby_names') AS names,
       current_setting('synchronous_commit') AS level, current_setting('client_min_messages') AS messages`,
  );
  const { replicas = 0, names = '', level = '', messages = '' } = rows[0] ?? {};
  if (replicas === 0 && !demanded) return undefined;
  if (names !== '' && waitingLevels.includes(level)) {
    // Behind a pooler, sessions have the setting of the server.
    const message =
      'client_min_messages is error, so a commit whose wait for its stand-by was cancelled looks like any other; set it to warning for the user of postgresUrl';
    return messages === 'error' ? { reason: 'ACKS_NOT_REPLICATED', message } : undefined;
  }
  const what = names === '' ? 'synchronous_standby_names is empty' : `synchronous_commit is ${level}`;
  const message = `${what}, so a commit is confirmed before any of the ${replicas} replicas has it and a fail-over can lose it; for a safe fail-over, name a stand-by in synchronous_standby_names, with synchronous_commit = on`;
  return { reason: demanded ? 'ACKS_NOT_REPLICATED' : 'REPLICA_ASYNC', message };
}

/** Explains why no commit is confirmed, if one has waited for a synchronous standby for two seconds. */
export async function standbyMissing(
  query: <R extends pg.QueryResultRow>(text: string) => Promise<pg.QueryResult<R>>,
): Promise<string | undefined> {
  const { rows } = await query<{ replicas: number; names: string }>(
    `SELECT (SELECT count(*) FROM pg_stat_replication) AS replicas, names FROM current_setting('synchronous_standby_names') names
     WHERE names <> '' AND EXISTS (
       SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND starts_with(application_name, 'lts/') AND query_start < clock_timestamp() - interval '2 s')`,
  );
  const [stalled] = rows;
  if (stalled === undefined) return undefined;
  const why = stalled.replicas === 0 ? 'none is connected' : 'those that are connected do not confirm them';
  return `commits wait for a synchronous standby, and ${why}; bring one back, or change synchronous_standby_names (now ${stalled.names})`;
}
