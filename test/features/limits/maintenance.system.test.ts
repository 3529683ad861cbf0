// System parts: none.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite'));
afterAll(() => suite.stop());
const lts = (line: string): Promise<string> => suite.lts(...line.split(' '));
const rare = { cron_expression: '0 3 29 2 *', blocking_policy: { strategy: 'SERIAL' } } as const;

it('a cancel by task touches only runs if it has a filter, and the bare form is refused', async () => {
  const sync = { task_id: 'sync', node_group: 'etl' };
  await suite.client.submit({ ...sync, ...rare });
  const other = await suite.client.submit({ task_id: 'other', node_group: 'etl' });
  for (let run = 0; run < 3; run++) await suite.client.schedules.trigger(sync);
  const states = async (): Promise<string> => (await suite.client.list(sync)).instances.map(stateOf).join(' ');
  const cancel = (more: string): Promise<string> => lts(`job cancel --task-id sync --group etl ${more}`.trim());

  for (const bare of ['', '--dry-run']) expect(await cancel(bare)).toMatch(/lts schedule delete.*--all/);
  expect(await cancel('--all --dry-run')).toContain('3 jobs match');
  await cancel('--due-from +1h');
  expect(await states()).toBe('WAITING WAITING READY');
  await cancel('--state WAITING');
  expect(await states()).toBe('CANCELLED CANCELLED READY');
  await cancel('--all');
  expect(await states()).toBe('CANCELLED CANCELLED CANCELLED');
  expect(stateOf(await suite.client.get({ instance_id: other.instance_id }))).toBe('READY');
  expect(await lts('schedule list --group etl')).toContain('sync');
});

it('a pause of all groups covers idle schedules, and gives the former state back', async () => {
  await suite.client.submit({ task_id: 'night', node_group: 'idle', ...rare });
  expect(await lts('queue pause far')).not.toContain('warning');
  await lts('queue limit near --max-running 3');
  const limits = async (): Promise<unknown[]> =>
    Promise.all(
      ['near', 'far', 'idle'].map(async (group): Promise<unknown> =>
        JSON.parse(await lts(`queue limit ${group} -o json`)),
      ),
    );
  expect(await lts('queue pause --all')).toContain('needs a duration');
  expect(await lts('queue pause --all --for 1h')).toContain('group far was paused without an end');
  expect(await limits()).toEqual([{ max_running: 3, paused: true }, { paused: true }, { paused: true }]);
  await lts('queue resume --all');
  expect(await limits()).toEqual([{ max_running: 3 }, { paused: true }, {}]);
  expect(await lts('queue pause idle --for 1h')).not.toContain('warning');
  expect(await lts('queue pause idel')).toContain('warning: group idel has no jobs');
});
