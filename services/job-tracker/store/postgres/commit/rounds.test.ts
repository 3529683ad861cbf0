import { expect, it } from 'vitest';
import type { Enroll, Fire } from '../../schedule-store.ts';
import type { Admit, Finish, Start, Transition } from '../../transitions.ts';
import { BatchNames } from './batch-names.ts';
import { roundsOf } from './rounds.ts';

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
const promote: Transition = { kind: 'promote', partition: 0, now: 1, limit: 1 };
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

/** Names the steps in which the server applies a batch, in their order. */
function steps(...transitions: Transition[]): string[] {
  return roundsOf(transitions, new BatchNames()).flatMap(({ admits, hands, ends, fires, enrolls, others }) => {
    const runs = Object.entries({ admits, starts: hands, ends }).filter(([, rows]) => rows.length > 0);
    return [
      ...(runs.length > 0 ? [runs.map(([name, rows]) => `${name}: ${rows.length}`).join(', ')] : []),
      ...(fires.length > 0 ? ['fires'] : []),
      ...(enrolls.length > 0 ? ['enrolls'] : []),
      ...others.map(({ kind = '' }) => kind),
    ];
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
  ['a start and an end have one arrival', [start(1), finish(1)], ['starts: 1', 'ends: 1']],
  ['an end follows a promote', [promote, finish(1)], ['promote', 'ends: 1']],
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
