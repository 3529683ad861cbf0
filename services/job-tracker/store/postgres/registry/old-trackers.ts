import { oldTrackersError, oldestTracker, refuseOldTrackers } from '../../oldest-tracker.ts';
import type { Connection } from '../connections/connection.ts';
import { holders, leasedTrackers, namedRegistry } from './stored-registry.ts';

/**
 * Throws TRACKERS_RUNNING if the database shows a running tracker that is older than `oldestTracker`. The holders
 * of partitions count with ZooKeeper too, because a command may run without its address.
 *
 * @param schema the newest migration that the store has
 */
export async function refuseOldTrackersIn(connection: Connection, schema: number): Promise<void> {
  refuseOldTrackers(await leasedTrackers(connection));
  const isRegistered = (await namedRegistry(connection)) === 'postgres';
  // A tracker of that release would have migrated the store, so any holder of a lower schema is older.
  if (isRegistered || schema >= oldestTracker.postgresSchema) return;
  const nodeIds = await holders(connection);
  if (nodeIds.length > 0 && (await hasActiveTracker(connection))) throw oldTrackersError(nodeIds);
}

/**
 * Whether a tracker has used the database lately. An idle one reads its epochs every second. The connections of a
 * killed one can stay open in a pooler, and those of another role do not show their times.
 */
async function hasActiveTracker(connection: Connection): Promise<boolean> {
  const { rows } = await connection.query(
    `SELECT FROM pg_stat_activity
     WHERE datname = current_database() AND application_name ~ '^lts/(commit|read|low)/'
       AND coalesce(state_change > clock_timestamp() - interval '10 s', true)`,
    undefined,
  );
  return rows.length > 0;
}
