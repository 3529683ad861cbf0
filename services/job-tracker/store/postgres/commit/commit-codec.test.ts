import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Enroll, Fire } from '../../schedule-store.js';
import type { Admit, Finish, Start, Transition } from '../../transitions.js';
import { functionFiles, functionSet } from '../function-sets.js';
import { aloneCodes, BatchPacker } from './commit-codec.js';
import { outcomeKinds } from './commit-outcomes.js';

const policy = { maxRetryTimes: 0, timeoutMs: 0, maxLost: 3, failOnLoss: false };
const of = { partition: 0, nodeGroup: 'group' };
const submitted = {
  ...of,
  clientId: true,
  type: '',
  priority: 100,
  createdAt: 0,
  needFeedback: false,
  submitNodeGroup: '',
  replaceOnExist: false,
  policy,
  job: Buffer.alloc(0),
};
const admit = (id: string): Admit => ({ ...submitted, kind: 'admit', id, taskId: id, dueAt: 0 });
const enroll = (id: string, taskId: string): Enroll => ({
  ...submitted,
  kind: 'enroll',
  id,
  taskId,
  plan: '',
  nextAt: 1,
});
const worker = { nodeId: 'worker', incarnation: '1' };
const start = (seq: number): Start => ({
  ...of,
  kind: 'start',
  seq,
  attempt: 1,
  fence: 1,
  worker,
  at: 1,
  wantJob: false,
});
const finish = (seq: number): Finish => ({
  ...of,
  kind: 'finish',
  seq,
  attempt: 1,
  end: { outcome: 'SUCCESS', message: '', truncated: false, startedAt: 1 },
  next: { state: 'SUCCEEDED' },
  at: 2,
});
const fire = (sched: number, id: string): Fire => ({
  ...of,
  kind: 'fire',
  sched,
  version: 1,
  from: 1,
  nextAt: 2,
  over: false,
  at: 1,
  passed: [],
  runs: [{ id, taskKey: `#task#${sched}`, scheduledAt: 1, held: false, counts: true }],
});

/** Reads the arguments p_rounds and p_alone of lts.commit as it does, and names its steps in their order. */
function steps(...transitions: Transition[]): string[] {
  const values = BatchPacker.values({ epochs: [], transitions }, false);
  const [rounds = [], alone = []] = [values[8], values[16]].map((text) =>
    String(text).slice(1, -1).split(',').map(Number),
  );
  return Array.from({ length: rounds.length / 3 }, () => {
    const [admits, starts, ends] = rounds.splice(0, 3);
    const counts = Object.entries({ admits, starts, ends }).filter(([, count]) => count !== 0);
    if (counts.length > 0) return counts.map(([name, count]) => `${name}: ${count}`).join(', ');
    const [, kind = 0] = alone.splice(0, 6);
    return Object.keys(aloneCodes)[kind - 1] ?? `kind ${kind}`;
  });
}

it('puts fires into one step, after the changes before them', () => {
  expect(steps(fire(1, 'a'), start(1), fire(2, 'b'), finish(2))).toEqual(['starts: 1, ends: 1', 'fires']);
  expect(steps(admit('a'), fire(1, 'b'))).toEqual(['admits: 1', 'fires']);
});

it('puts independent schedules into one step', () => {
  expect(steps(enroll('a', 't'), enroll('b', 'u'))).toEqual(['enrolls']);
});

it.each<[string, Transition[], string[]]>([
  ['an admit is numbered after a fire', [fire(1, 'a'), admit('b')], ['fires', 'admits: 1']],
  ['two fires have one schedule', [fire(1, 'a'), fire(1, 'b')], ['fires', 'fires']],
  ['two fires have one id', [fire(1, 'a'), fire(2, 'a')], ['fires', 'fires']],
  ['two schedules have one task', [enroll('a', 't'), enroll('b', 't')], ['enrolls', 'enrolls']],
  ['two schedules have one id', [enroll('a', 't'), enroll('a', 'u')], ['enrolls', 'enrolls']],
  ['an end may free the task of a schedule', [enroll('a', 't'), finish(1)], ['enrolls', 'ends: 1']],
  [
    'each is numbered after the one before',
    [enroll('a', 't'), fire(1, 'b'), admit('c')],
    ['enrolls', 'fires', 'admits: 1'],
  ],
])('keeps the order in steps of their own when %s', (_, transitions, expected) => {
  expect(steps(...transitions)).toEqual(expected);
});

const quotedIn = (sql: string): string[] =>
  Array.from(sql.replace(/--.*/g, '').matchAll(/'(\w+)'/g), ([, name = '']) => name);
const sqlOf = (name: string): string => readFileSync(functionFiles.find((file) => file.endsWith(name)) ?? '', 'utf8');

it('has the same codes as the SQL for transitions that run alone and for outcomes', () => {
  expect(quotedIn(sqlOf('alone_row.sql')).map((kind, i) => [kind, i + 1])).toEqual(Object.entries(aloneCodes));
  expect(quotedIn(sqlOf('outcome_kind.sql'))).toEqual(outcomeKinds);
  const used = Array.from(functionSet.ownSql.matchAll(/own\.outcome_kind\('(\w+)'/g), ([, kind]) => kind);
  expect(new Set(used)).toEqual(new Set(outcomeKinds));
});
