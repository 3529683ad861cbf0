import { stateCodes } from '../../common/codes.ts';
import {
  hasOwnLimits,
  hasPause,
  type KeyData,
  keyLimitColumns,
  keyPhases,
  keyRowOf,
  largestKeysText,
} from '../../common/key-limit-columns.ts';
import type { KeyHold, KeyRow, KeyTrait } from '../../key-store.ts';
import { arrayText } from '../commit/array-text.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { own } from '../function-sets.ts';

const groupId = '(SELECT group_id FROM lts.node_group WHERE name = $1)';
const keyAfter = (name: string): string =>
  `(SELECT limit_key FROM lts.live WHERE group_id = ${groupId} AND limit_key > ${name} ORDER BY limit_key LIMIT 1)`;

const namesTexts = {
  // Skips through the index from one key to the next.
  runs: `WITH RECURSIVE k (name, n) AS (
    SELECT ${keyAfter('$2')}, 1 UNION ALL SELECT ${keyAfter('k.name')}, n + 1 FROM k WHERE k.name IS NOT NULL AND n < $3)
    SELECT name FROM k WHERE name IS NOT NULL`,
  limits: `SELECT name FROM lts.limit_key WHERE group_id = ${groupId} AND name > $2 AND ${hasOwnLimits} ORDER BY name LIMIT $3`,
  pause: `SELECT name FROM lts.limit_key WHERE group_id = ${groupId} AND name > $2 AND ${hasPause} ORDER BY name LIMIT $3`,
};

const isRunning = `(state >= ${stateCodes.EXECUTING} OR is_handed_over IS TRUE)`;
const largestText = largestKeysText(
  `SELECT limit_key, count(*) FILTER (WHERE ${isRunning}) AS running,
    count(*) FILTER (WHERE NOT ${isRunning} AND (state = ${stateCodes.READY} OR due_at = ${own}held_by_key())) AS due
    FROM lts.live WHERE group_id = ${groupId} AND limit_key IS NOT NULL GROUP BY limit_key`,
  '$2',
);

const runsIn = (phase: string, limit: string): string => `FROM ${own}key_runs(g.group_id, v.key, '${phase}', ${limit})`;
const counts = Object.keys(keyPhases).map((phase) => `(SELECT count(*) ${runsIn(phase, '$3')}) AS "${phase}"`);
const holders = ['running', 'ready', 'retrying'].map((phase) => `(SELECT id ${runsIn(phase, '1')})`);
const holdsOfKey = `(SELECT count(*) AS holds, (array_agg(id ORDER BY id) FILTER (WHERE at IS NULL))[1] AS "endedHolder",
  (array_agg(id ORDER BY id) FILTER (WHERE at IS NOT NULL))[1] AS "waitingHolder" FROM ${own}key_holds(g.group_id, v.key) WHERE NOT is_due)`;

const rowsText = `SELECT v.key, ${keyLimitColumns}, k.wake_at AS "wakeAt", k.rests_until AS "restsUntil", ${counts.join(', ')}, coalesce(${holders.join(', ')}) AS holder, h.*
  FROM lts.node_group g CROSS JOIN unnest($2::text[]) WITH ORDINALITY v (key, n)
    LEFT JOIN LATERAL (SELECT * FROM lts.limit_key WHERE group_id = g.group_id AND name = v.key OFFSET 0) k ON true
    CROSS JOIN LATERAL ${holdsOfKey} h
  WHERE g.name = $1 ORDER BY v.n`;

export async function listKeys(
  query: RunStatement,
  nodeGroup: string,
  having: KeyTrait,
  after: string,
  limit: number,
): Promise<string[]> {
  const { rows } = await query<{ name: string }>(namesTexts[having], [nodeGroup, after, limit]);
  return rows.map(({ name }) => name);
}

export async function listLargestKeys(query: RunStatement, nodeGroup: string, limit: number): Promise<string[]> {
  const { rows } = await query<{ name: string }>(largestText, [nodeGroup, limit]);
  return rows.map(({ name }) => name);
}

export async function findKeys(
  query: RunStatement,
  nodeGroup: string,
  keys: readonly string[],
  maxCounted: number,
): Promise<KeyRow[]> {
  const { rows } = await query<KeyData<string>>(rowsText, [nodeGroup, arrayText(keys), maxCounted]);
  return rows.map((row) => keyRowOf(row, maxCounted));
}

export async function listKeyHolds(query: RunStatement): Promise<KeyHold[]> {
  const { rows } = await query<KeyHold>(
    'SELECT g.name AS "nodeGroup", h.name AS key, h.id FROM lts.key_hold h JOIN lts.node_group g USING (group_id) ORDER BY h.id',
    [],
  );
  return rows;
}
