import type { Database, Statement } from 'better-sqlite3';
import { idFromBytes } from '../../../../../shared/ids.ts';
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
import { holdsWithTasks } from '../commit/key-sql.ts';

type Page = [{ nodeGroup: string; after: string; limit: number }];

const groupId = '(SELECT group_id FROM node_group WHERE name = @nodeGroup)';
const ofKey = 'FROM task INDEXED BY task_key WHERE group_id = g.group_id AND limit_key = v.value';
const counts = Object.entries(keyPhases).map(
  ([name, code]) => `(SELECT count(*) FROM (SELECT 1 ${ofKey} AND key_phase = ${code} LIMIT @max)) AS ${name}`,
);
const holders = [keyPhases.running, keyPhases.ready, keyPhases.retrying].map(
  (code) => `(SELECT seq ${ofKey} AND key_phase = ${code} ORDER BY key_priority, seq LIMIT 1)`,
);
const holdsOfKey = `FROM ${holdsWithTasks} WHERE h.group_id = g.group_id AND h.name = v.value
  AND coalesce(t.key_phase NOT IN (${keyPhases.held}, ${keyPhases.ready}), true)`;
const keyAfter = (name: string): string =>
  `(SELECT limit_key FROM task INDEXED BY task_key WHERE group_id = ${groupId} AND limit_key > ${name} ORDER BY limit_key LIMIT 1)`;

/** Status reads of keys. */
export class KeyReads {
  readonly #names: Record<KeyTrait, Statement<Page, string>>;
  readonly #largest: Statement<[{ nodeGroup: string; limit: number }], string>;
  readonly #rows: Statement<[{ nodeGroup: string; keys: string; max: number }], KeyData<Buffer>>;
  readonly #holds: Statement<[], Omit<KeyHold, 'id'> & { id: Buffer }>;

  constructor(db: Database) {
    const names = (text: string): Statement<Page, string> => db.prepare<Page, string>(text).pluck();
    this.#names = {
      // Skips through the index from one key to the next.
      runs: names(
        `WITH RECURSIVE k (name) AS (SELECT ${keyAfter('@after')} UNION ALL SELECT ${keyAfter('k.name')} FROM k WHERE k.name IS NOT NULL LIMIT @limit)
         SELECT name FROM k WHERE name IS NOT NULL`,
      ),
      limits: names(
        `SELECT name FROM limit_key INDEXED BY limit_key_own WHERE group_id = ${groupId} AND name > @after AND ${hasOwnLimits} ORDER BY name LIMIT @limit`,
      ),
      pause: names(
        `SELECT name FROM limit_key WHERE group_id = ${groupId} AND name > @after AND ${hasPause} ORDER BY name LIMIT @limit`,
      ),
    };
    const counters = `SELECT limit_key, sum(key_phase IN (${keyPhases.held}, ${keyPhases.ready})) AS due,
      sum(key_phase = ${keyPhases.running}) AS running
      FROM task INDEXED BY task_key WHERE group_id = ${groupId} AND limit_key IS NOT NULL GROUP BY limit_key`;
    this.#largest = db
      .prepare<[{ nodeGroup: string; limit: number }], string>(largestKeysText(counters, '@limit'))
      .pluck();
    this.#rows = db.prepare(
      `SELECT v.value AS key, ${keyLimitColumns}, k.wake_at AS wakeAt, k.rests_until AS restsUntil, ${counts.join(', ')},
         (SELECT id FROM instance WHERE seq = coalesce(${holders.join(', ')})) AS holder,
         (SELECT count(*) ${holdsOfKey}) AS holds, (SELECT min(h.id) ${holdsOfKey} AND t.seq IS NULL) AS endedHolder,
         (SELECT min(h.id) ${holdsOfKey} AND t.seq IS NOT NULL) AS waitingHolder
       FROM node_group g CROSS JOIN json_each(@keys) v LEFT JOIN limit_key k ON k.group_id = g.group_id AND k.name = v.value
       WHERE g.name = @nodeGroup ORDER BY v.key`,
    );
    this.#holds = db.prepare(
      'SELECT g.name AS nodeGroup, h.name AS key, h.id FROM key_hold h CROSS JOIN node_group g USING (group_id) ORDER BY h.id',
    );
  }

  listKeys(nodeGroup: string, having: KeyTrait, after: string, limit: number): string[] {
    return this.#names[having].all({ nodeGroup, after, limit });
  }

  listLargestKeys(nodeGroup: string, limit: number): string[] {
    return this.#largest.all({ nodeGroup, limit });
  }

  findKeys(nodeGroup: string, keys: readonly string[], maxCounted: number): KeyRow[] {
    const rows = this.#rows.all({ nodeGroup, keys: JSON.stringify(keys), max: maxCounted });
    return rows.map((row) => {
      const holder = row.holder && idFromBytes(row.holder);
      const endedHolder = row.endedHolder && idFromBytes(row.endedHolder);
      const waitingHolder = row.waitingHolder && idFromBytes(row.waitingHolder);
      return keyRowOf({ ...row, holder, endedHolder, waitingHolder }, maxCounted);
    });
  }

  listKeyHolds(): KeyHold[] {
    return this.#holds.all().map((hold) => ({ ...hold, id: idFromBytes(hold.id) }));
  }
}
