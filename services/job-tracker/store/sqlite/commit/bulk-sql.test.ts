import Database from 'better-sqlite3';
import { expect, it } from 'vitest';
import { prepareBulkSql } from './bulk-sql.ts';
import { migrate } from '../migrate.ts';

it.each([
  ['execute', 'ready USING PRIMARY KEY (group_id=? AND priority=? AND due_at=? AND seq=?)'],
  ['removeReady', 'ready USING PRIMARY KEY (group_id=? AND priority=? AND due_at=? AND seq=?)'],
  ['endRuns', 'executing USING INTEGER PRIMARY KEY (rowid=?)'],
  ['removeExecuting', 'executing USING INTEGER PRIMARY KEY (rowid=?)'],
  ['endTasks', 'task USING PRIMARY KEY (group_id=? AND task_id=?)'],
] as const)('%s finds each row by its whole key, so that a backlog costs it nothing', (name, search) => {
  const db = new Database(':memory:');
  migrate(db, 'memory');
  for (const rows of [8, 64]) {
    const text = prepareBulkSql(db)[name].textFor(rows);
    const plan = db.prepare<unknown[], { detail: string }>(`EXPLAIN QUERY PLAN ${text}`).all(text.match(/\?/g));
    expect(plan.map(({ detail }) => detail)).toContain(`SEARCH ${search}`);
  }
  db.close();
});
