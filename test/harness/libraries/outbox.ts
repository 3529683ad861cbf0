// What the tests of the libraries share for jobs that are submitted in a transaction.
import { onTestFinished } from 'vitest';
import { checkJob } from '../../../shared/job/check-job.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

/** Returns the SQL that the command prints for a migration. */
export async function outboxSchema(dialect: string): Promise<string> {
  return (await lts(['outbox', 'schema', dialect])).out;
}

/** Starts a relay, which ends with the test. */
export function startRelay(database: string, trackers: string, folder: string): ServiceProcess {
  const relay = new ServiceProcess(['relay', '--from', database, '--trackers', trackers, '--data-dir', folder]);
  onTestFinished(() => relay.kill());
  return relay;
}

const dayMs = 86_400_000;
const values: Record<string, (string | number)[]> = {
  task_id: [
    '订单1',
    'order 7/ü 😀',
    '单'.repeat(333),
    '单'.repeat(334),
    'a\nb',
    'a\u0085b',
    ' a',
    'a\u3000',
    '\ufeffa',
  ],
  node_group: ['a.b_c:d-E9', 'g'.repeat(64), 'g'.repeat(65), 'no group', '商店', 'shop\n'],
  submit_node_group: ['shop-api', 'no group'],
  limit_key: ['客户 7', '😀'.repeat(128), 'k'.repeat(129), 'a\0b'],
  request_id: ['单'.repeat(85), '单'.repeat(86)],
  type: ['发票', '😀'.repeat(64), '😀'.repeat(65), 'a\0b'],
  instance_id: ['order-7', '6f1c2a4e-8b1d-4c3a-9e2f-0a1b2c3d4e5f'],
  max_retry_times: [1_000, 1_001, -1],
  execution_timeout: [366 * dayMs, 366 * dayMs + 1, -1],
};

/** Values on both sides of each rule that the libraries check before an insert. Each case is one field of a job. */
export const fieldCases: [field: string, value: string | number][] = Object.entries(values).flatMap(([field, list]) =>
  list.map((value): [string, string | number] => [field, value]),
);

/** The scheduler's own answer to each of `fieldCases`: "ok", or the field that it refuses. */
export const fieldVerdicts: string[] = fieldCases.map(([field, value]) => {
  try {
    checkJob({ task_id: 'task', node_group: 'group', [field]: value });
    return 'ok';
  } catch {
    return field;
  }
});
