import { expect, it } from 'vitest';
import { byCause } from './same-cause.ts';

it('gives one line to a group without workers, one to an error of several schedules, and one to each approval', () => {
  const problems = [
    { kind: 'NO_WORKER', node_group: 'billing', subject: 'a' },
    { kind: 'SCHEDULE_FAILING', node_group: 'etl', subject: 'b', cause: 'connect ECONNREFUSED 10.0.0.1:5432' },
    { kind: 'WORKER_GONE', node_group: 'billing', subject: 'c' },
    { kind: 'WORKER_GONE', node_group: 'mail', subject: 'd' },
    { kind: 'FAILURE_RATE', node_group: 'shop', subject: 'e', cause: 'connect ECONNREFUSED 10.0.0.2:5432' },
    { kind: 'SCHEDULE_FAILING', node_group: 'etl', subject: 'f', cause: 'disk full' },
    { kind: 'APPROVAL_WAITS', node_group: 'billing', subject: 'g', cause: 'Pay?' },
    { kind: 'APPROVAL_WAITS', node_group: 'billing', subject: 'h', cause: 'Pay?' },
  ];
  const lines = byCause(problems).map((line) => line.map(({ subject }) => subject).join(''));
  expect(lines).toEqual(['ac', 'be', 'd', 'f', 'g', 'h']);
});

it.each(['exit code 1', 'status 500', '1 of 2 steps failed\nload: exit code 1'])(
  'takes %j for no common cause',
  (cause) => {
    expect(byCause(['backup', 'bill'].map((subject) => ({ kind: 'SCHEDULE_FAILING', subject, cause })))).toHaveLength(
      2,
    );
  },
);
