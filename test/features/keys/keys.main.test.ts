// System parts: none.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';
import { group, otherGroup, stateOf, Suite } from '../../harness/one-process/suite.ts';

describe.each(storesFor('sqlite'))('keys on %s', (store) => {
  const suite = new Suite();
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  const explain = (task: string): Promise<string> => suite.lts('job', 'explain', '--task-id', task, '--group', group);
  const opened = (task: string, count: number): Promise<boolean> =>
    eventually(() => suite.witness.visits(task, 'open').length === count);

  it('count a workflow or a job with shards once, and let run-now pass', async () => {
    await suite.lts('queue', 'limit', group, '--key-max-running', '2');
    for (const task of ['flow', 'cut']) suite.witness.on(task, () => undefined);
    const steps = [
      { name: 'here', job: { type: 'work' } },
      { name: 'there', job: { type: 'work', node_group: otherGroup } },
    ];
    const ids = [
      await suite.submit('flow', { workflow: { steps }, limit_key: 'c 17' }),
      await suite.submit('cut', { type: 'work', sharding: { count: 3 }, limit_key: 'c 17' }),
      await suite.submit('third', { type: 'single', limit_key: 'c 17' }),
      await suite.submit('fourth', { type: 'single', limit_key: 'c 17' }),
    ];
    await Promise.all([opened('flow', 2), opened('cut', 3)]);
    expect(await explain('third')).toMatch(/KEY_RUNNING +key c 17 has 2 of 2 running.*lts key limit near 'c 17'/);
    expect(await suite.lts('key', 'list', group)).toMatch(/^c 17 +2 +0 +2 +running 2/m);
    expect(await suite.lts('job', 'run-now', ids[3] ?? '')).toContain('was moved');
    expect(stateOf(await suite.ended(ids[3] ?? ''))).toBe('SUCCEEDED');
    expect(suite.witness.visits('third')).toEqual([]);
    for (const visit of [...suite.witness.visits('flow'), ...suite.witness.visits('cut')]) visit.succeed();
    expect((await Promise.all(ids.map((id) => suite.ended(id)))).map(stateOf)).toEqual(Array(4).fill('SUCCEEDED'));
  });

  it('hold the runs of a schedule while they are paused, and a manual run counts its start_within from the call', async () => {
    const name = { task_id: 'nightly', node_group: group };
    await suite.submit('nightly', {
      type: 'single',
      cron_expression: '0 3 29 2 *',
      limit_key: 'acme',
      start_within: 3_600_000,
    });
    await suite.lts('key', 'pause', group, 'acme');
    const { instance_id: id } = await suite.client.schedules.trigger({
      ...name,
      scheduled_time: new Date('2024-02-29T03:00Z'),
    });
    expect(await suite.client.runNow({ instance_id: id })).toMatchObject({
      causes: [{ reason: 'WAIT_REASON_KEY_PAUSED' }],
    });
    await suite.client.limits.setKey({ node_group: group, limit_key: 'acme', paused: false });
    expect(stateOf(await suite.ended(id))).toBe('SUCCEEDED');
  });

  it('fail a late job with a result and without work, and let it be run again', async () => {
    const work = { type: 'single', trigger_time: new Date('2024-01-01'), start_within: 3_600_000, need_feedback: true };
    const late = await suite.run('code', work);
    expect(late).toMatchObject({
      attempt: 0,
      message: 'not started: its start_within ended at 2024-01-01T01:00:00.000Z',
    });
    expect((await eventually(() => suite.results.find(({ task_id: task }) => task === 'code'))).state).toBe(
      'INSTANCE_STATE_FAILED',
    );
    expect(suite.witness.visits('code')).toEqual([]);
    const { jobs } = await suite.client.retry({ node_group: group, instance_id: late.instance_id });
    expect(stateOf(await suite.ended(jobs[0]?.new_instance_id ?? ''))).toBe('SUCCEEDED');
  });

  it('keep their limits through export and apply, which leaves a pause and unnamed keys alone', async () => {
    const { limits } = suite.client;
    const name = { node_group: 'files' };
    const own = async (): Promise<unknown[]> =>
      (await limits.listKeys({ ...name, own_limits_only: true })).keys.map((key) => [key.limit_key, key.own_limits]);
    await limits.setGroup({ ...name, key_starts_per_second: 0.5, key_in_order: true });
    await limits.setKey({ ...name, limit_key: '007', max_running: 5, in_order: false });
    const file = join(suite.folder, 'limits.yaml');
    writeFileSync(file, await suite.lts('export', '--group', 'files'));
    await limits.setGroup({ ...name, key_starts_per_second: null, key_max_running: 1 });
    expect(await suite.lts('queue', 'limit', 'files', '--no-key-in-order')).not.toContain('order');
    await suite.lts('key', 'limit', 'files', '007', '--clear', '--starts-per-second', '3');
    await limits.setKey({ ...name, limit_key: 'extra', max_running: 1, paused: true });
    expect(await suite.lts('key', 'limit', 'files', 'extra', '--no-in-order')).toContain('not in order');
    await suite.lts('apply', file);
    expect(await suite.lts('queue', 'list', '--group', 'files')).toMatch(/ 0 +starts\/s per key 0.5, keys in order$/m);
    expect(await own()).toEqual([
      ['007', { max_running: 5, _max_running: 'max_running', in_order: false, _in_order: 'in_order' }],
      ['extra', { paused: true, _paused: 'paused' }],
    ]);
    expect(await suite.lts('apply', file)).not.toContain('CHANGED');
    writeFileSync(file, 'groups: [{ node_group: files }]');
    await suite.lts('apply', file);
    expect(await own()).toHaveLength(2);
    expect(await suite.lts('queue', 'limit', 'files')).not.toContain('key');
  });

  it.each(["o'brien@example.com", 'Müller GmbH', 'auth0|5f7c8e', '-17', '𠮷'.repeat(128)])(
    'can be %s in every command',
    async (key) => {
      const name = ['--group', 'texts', '--task-id', `t${key.length}`];
      const listed = async (): Promise<unknown> =>
        JSON.parse(await suite.lts('key', 'list', 'texts', `--key=${key}`, '-o', 'json'));
      await suite.lts('key', 'limit', '--max-running', '1', 'texts', '--', key);
      await suite.lts('key', 'pause', 'texts', '--', key);
      await suite.lts('job', 'submit', ...name, `--limit-key=${key}`);
      expect(await listed()).toMatchObject([{ limit_key: key, held: 1, own_limits: { max_running: 1, paused: true } }]);
      const file = join(suite.folder, 'texts.yaml');
      writeFileSync(file, await suite.lts('export', '--group', 'texts'));
      await suite.lts('key', 'limit', '--max-running', '2', 'texts', '--', key);
      await suite.lts('apply', file);
      await suite.lts('key', 'resume', 'texts', '--', key);
      expect(await listed()).toMatchObject([{ limit_key: key, held: 0, own_limits: { max_running: 1 } }]);
    },
  );

  it('may belong to a job that waits for its --delay', async () => {
    const before = Date.now();
    const words = ['--group', 'texts', '--task-id', 'later', '--limit-key', 'later', '--delay', '1h30m', '-o', 'json'];
    const { instance_id: id } = JSON.parse(await suite.lts('job', 'submit', ...words)) as { instance_id: string };
    const run = await suite.client.get({ node_group: 'texts', instance_id: id });
    expect(run?.state).toBe('INSTANCE_STATE_WAITING');
    expect((run?.job?.trigger_time ?? 0) - 5_400_000).toSatisfy((at: number) => at >= before && at <= Date.now());
  });

  it('are named exactly in lts key, also with a space at their end', async () => {
    await suite.client.limits.setKey({ node_group: 'spaces', limit_key: 'acme ', max_running: 3 });
    await suite.lts('key', 'pause', 'spaces', 'acme ');
    expect(JSON.parse(await suite.lts('key', 'list', 'spaces', '--key', 'acme ', '-o', 'json'))).toMatchObject([
      { limit_key: 'acme ', own_limits: { max_running: 3, paused: true } },
    ]);
  });

  it.each([
    [{ limit_key: 'a\0b' }, 'give a text of 1 to 128 characters without NUL'],
    [{ limit_key: 'x'.repeat(129) }, 'limit_key is'],
    [{ limit_key: 'a', priority: -(2 ** 31) }, 'priority is -2147483648; with a limit_key it is reserved'],
    [{ start_within: -1 }, 'start_within is -1'],
    [{ max_debounce: 1 }, 'max_debounce is 1; it needs replace_on_exist'],
    [{ ignore_on_exist: true, replace_on_exist: true }, 'give only one'],
  ])('are refused in a job with the field (%#)', async (work, rule) => {
    await expect(suite.submit('refused', work)).rejects.toThrow(rule);
  });

  it.each([
    [{ max_running: 0 }, 'max_running is 0'],
    [{ starts_per_second: 10_001 }, 'starts_per_second is 10001; use 0.000001 to 10,000'],
    [{}, 'limits names no limit'],
  ])('refuse a bad limit with the field (%#)', async (limits, rule) => {
    await expect(suite.client.limits.setKey({ node_group: group, limit_key: 'a', ...limits })).rejects.toThrow(rule);
  });
});
