import { expect, it } from 'vitest';
import { pageOf, type WordedProblem } from './problem-texts.ts';

const none: WordedProblem = { kind: '', node_group: '', subject: '', count: 0, values: {}, instance_id: '' };
const ofType = { node_group: 'g', subject: 'a/b&c', values: { of: 'type' } };

it.each<[Partial<WordedProblem>, string]>([
  [{ kind: 'DISK_LOW' }, 'nodes'],
  [{ kind: 'TRACKER_SLOW', subject: 't1' }, 'nodes'],
  [{ kind: 'NODE_SICK', node_group: 'g', subject: 'w1' }, 'nodes?group=g'],
  [{ kind: 'NO_WORKER', node_group: 'g', count: 1, instance_id: 'id' }, 'runs?group=g&state=ready'],
  [{ kind: 'SCHEDULE_OVERDUE', node_group: 'g' }, 'schedules?group=g&state=overdue'],
  [{ kind: 'FAILURE_RATE', ...ofType, count: 20 }, 'runs?group=g&type=a%2Fb%26c&state=failed'],
  [{ kind: 'FAILED', ...ofType, count: 1, instance_id: 'id' }, 'runs/id'],
  [{ kind: 'RUNS_LONG', ...ofType, count: 2, instance_id: 'id' }, 'runs?group=g&type=a%2Fb%26c&state=running'],
  [{ kind: 'NOT_SUCCEEDED', node_group: 'g', subject: 't', values: { of: 'task' } }, 'runs?group=g&task=t'],
])('links %j to %s', (problem, address) => {
  expect(pageOf({ ...none, ...problem })).toBe(address);
});
