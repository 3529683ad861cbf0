// System parts: postgres.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  type AppliedDefinitions,
  type Definitions,
  JobClient,
  type JobInput,
} from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';
import { group, otherGroup, Suite, type Work } from '../../harness/one-process/suite.ts';

const never = { cron_expression: '0 3 29 2 *' };

const outcomes = ({ changes }: AppliedDefinitions): string[] =>
  changes
    .map(({ name, outcome, changed_fields: fields }) =>
      `${name} ${outcome.replace('DEFINITION_OUTCOME_', '')} ${fields.join()}`.trim(),
    )
    .toSorted();

describe.each(storesFor('postgres'))('declared definitions on %s', (store) => {
  const suite = new Suite();
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  const job = (task: string, work: Partial<JobInput> = {}): JobInput =>
    suite.jobOf(task, { type: 'work', ...never, ...work } as Work);
  const apply = async (
    owner: string,
    revision: number,
    jobs: JobInput[],
    more?: Partial<Definitions>,
  ): Promise<string[]> => outcomes(await suite.client.apply({ owner, revision, jobs, ...more }));
  const named = (task: string): { node_group: string; task_id: string } => ({ node_group: group, task_id: task });
  const file = (content: object | string): string => {
    const path = join(suite.folder, 'definitions.yaml');
    writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
    return path;
  };
  const audited = async (): Promise<number> =>
    (await suite.lts('audit', 'list', '--limit', '1000')).split('ApplyDefinitions').length - 1;

  it('are created, changed and dropped; a pause stays, and an old replica changes nothing', async () => {
    const first = [job('report'), job('sweep'), job('sync', { node_group: otherGroup })];
    expect(await apply('shop', 1, first, { dry_run: true })).toEqual([
      'report CREATED',
      'sweep CREATED',
      'sync CREATED',
    ]);
    expect((await suite.client.schedules.list()).schedules).toEqual([]);
    await apply('shop', 1, first);
    expect(await apply('shop', 1, first)).toEqual(['report UNCHANGED', 'sweep UNCHANGED', 'sync UNCHANGED']);
    expect(await audited()).toBe(3);
    await suite.client.schedules.suspend(named('report'));
    await suite.client.schedules.update({ ...named('report'), priority: 5 });

    const second = [job('report', { payload_json: { days: 2 } })];
    expect(await apply('shop', 2, second, { prune: false })).toEqual(['report CHANGED payload,content_type']);
    expect(await apply('shop', 2, second)).toEqual(['report UNCHANGED', 'sweep DELETED', 'sync DELETED']);
    expect(await suite.client.apply({ owner: 'shop', revision: 1, jobs: first })).toEqual({
      changes: [],
      superseded: true,
    });
    const { schedules } = await suite.client.schedules.list();
    expect(schedules).toMatchObject([{ owner: 'shop', state: 'SCHEDULE_STATE_SUSPENDED', job: named('report') }]);
    expect(await suite.lts('schedule', 'get', '--task-id', 'report', '--group', group)).toMatch(/^owner +shop$/m);
    expect(await suite.lts('schedule', 'list')).toMatch(/^report .* shop$/m);
    expect(await apply('shop', 1, [], { force: true })).toEqual(['report DELETED']);
  });

  it('stay ended under the same definition, until force or a change', async () => {
    const once = job('once', { cron_expression: '', repeat_interval: 100, repeat_count: 1 });
    const jobs = [once, job('removed'), job('past', { end_time: Date.now() - 1_000 })];
    expect(await apply('ends', 1, jobs)).toEqual(['once CREATED', 'past ENDED', 'removed CREATED']);
    await suite.client.schedules.delete(named('removed'));
    await eventually(async () => (await suite.client.schedules.get(named('once'))).ended_at > 0, {
      what: 'it is over',
    });
    expect(await apply('ends', 2, jobs)).toEqual(['once ENDED', 'past ENDED', 'removed ENDED']);
    expect(await apply('ends', 2, [job('removed')], { force: true })).toEqual(['removed CREATED']);
    expect(await apply('ends', 3, [job('removed', { end_time: Date.now() - 1_000 })])).toEqual(['removed DELETED']);
    expect(await apply('ends', 4, [job('removed')])).toEqual(['removed CREATED']);
  });

  it('adopt a schedule without an owner, and check everything before they write', async () => {
    await suite.client.submit(job('loose', { replace_on_exist: true }));
    expect(await apply('one', 1, [job('loose')])).toEqual(['loose CHANGED owner']);
    const refusals: [JobInput, RegExp][] = [
      [job('loose'), /belongs to one/],
      [job('fine'), /has it twice/],
      [job('single', { cron_expression: '' }), /no schedule/],
      [job('closed', { time_zone: 'UTC', calendar: { name: 'none' } }), /calendar/],
      [job('circle', { followers: ['fine'] }), /begin each other/],
      [job('call', { type: '', web_call: { url: suite.witness.url, headers: { Key: '(hidden)' } } }), /give the real/],
    ];
    for (const [bad, says] of refusals)
      await expect(apply('two', 1, [job('fine', { followers: ['circle'] }), bad])).rejects.toThrow(says);
    await expect(apply('two', 0, [])).rejects.toThrow(/revision is 0/);
    await expect(suite.client.schedules.get(named('fine'))).rejects.toMatchObject({ reason: 'NOT_FOUND' });
  });

  it('take workflows, shards, calendars, hidden values and a reversed chain of followers', async () => {
    await suite.lts('apply', file({ calendars: [{ name: 'weekdays', rules: [{ days: 'SAT', open: false }] }] }));
    const of = (key: string, chain: string[]): JobInput[] => [
      job('flow', { type: '', workflow: { steps: [{ name: 'a', job: { type: 'work', node_group: otherGroup } }] } }),
      job('cut', { sharding: { count: 2 }, max_retry_times: 2, retry_policy: { delay: '1s' }, need_feedback: true }),
      job('open', { time_zone: 'Europe/Berlin', calendar: { name: 'weekdays' } }),
      job('call', { type: '', web_call: { url: suite.witness.url, headers: { Key: key } } }),
      job('hourly', { cron_expression: '', repeat_interval: '1h', repeat_count: -1, title: key }),
      ...chain.map((task, i) => job(task, { followers: chain.slice(i + 1, i + 2) })),
    ];
    const changed = (all: string[]): string[] => all.filter((each) => !each.endsWith('UNCHANGED'));
    await apply('kinds', 1, of('old', ['x', 'y', 'z']));
    expect(changed(await apply('kinds', 1, of('old', ['x', 'y', 'z'])))).toEqual([]);
    const hourly = async (): Promise<number> =>
      eventually(
        async () => {
          const { next_fire_time: next, fire_count: count } = await suite.client.schedules.get(named('hourly'));
          return count > 0 ? next : undefined;
        },
        { what: 'the first fire' },
      );
    const next = await hourly();
    const second = of('new', ['z', 'y', 'x']);
    const others = ['hourly CHANGED title', 'x CHANGED followers', 'y CHANGED followers', 'z CHANGED followers'];
    expect(changed(await apply('kinds', 2, second, { dry_run: true }))).toEqual(others);
    expect(changed(await apply('kinds', 2, second))).toEqual(['call CHANGED web_call', ...others]);
    expect(changed(await apply('kinds', 2, second))).toEqual([]);
    expect(await hourly()).toBe(next);
    for (const task of ['flow', 'cut']) {
      const { instance_id: id } = await suite.client.schedules.trigger(named(task));
      expect((await suite.ended(id)).state).toBe('INSTANCE_STATE_SUCCEEDED');
    }
  });

  it('keep their edits with lts apply --keep-edits', async () => {
    const name = { task_id: 'edited', node_group: 'edits' };
    const path = file({ jobs: [{ ...name, ...never }] });
    await suite.lts('apply', path, '--owner', 'editor');
    await suite.client.schedules.update({ ...name, title: 'By hand' });
    expect(await suite.lts('apply', path, '--owner', 'editor', '--keep-edits')).toMatch(/its edits of title are kept/);
    expect((await suite.client.schedules.get(name)).job?.title).toBe('By hand');
    expect(await suite.lts('apply', path, '--owner', 'editor')).toMatch(/CHANGED .* title/);
  });

  it('are not needed for put, which has its namespace and one audit entry for each change', async () => {
    const client = new JobClient({ gateway: suite.address, namespace: 'saved' });
    onTestFinished(() => client.close());
    for (const title of ['first', 'first', 'second']) await client.schedules.put(job('put', { title }));
    expect((await client.schedules.get(named('put'))).job).toMatchObject({
      node_group: `saved:${group}`,
      title: 'second',
    });
    expect((await suite.lts('audit', 'list', '--limit', '1000')).match(/PutSchedule/g)).toHaveLength(2);
  });

  it('of one name are apart in each namespace', async () => {
    const client = new JobClient({ gateway: suite.address, namespace: 'test' });
    onTestFinished(() => client.close());
    await client.apply({ owner: 'app', revision: 7, jobs: [job('spaced')] });
    expect(await apply('app', 1, [job('spaced')])).toEqual(['spaced CREATED']);
    expect(await apply('app', 9, [])).toEqual(['spaced DELETED']);
    expect((await client.schedules.list()).schedules).toMatchObject([
      { owner: 'test:app', job: { node_group: `test:${group}` } },
    ]);
  });

  it('come from lts apply --owner too, and --prune without it spares them', async () => {
    const inGroup = (...tasks: string[]): object => ({
      jobs: tasks.map((task) => ({ task_id: task, node_group: 'filed', ...never })),
    });
    await suite.lts('apply', file(inGroup('loose', 'kept')));
    expect(await suite.lts('apply', file(inGroup('a', 'b')), '--owner', 'ops', '--revision', '5')).toMatch(
      /CREATED +schedule +filed +a/,
    );
    expect(await suite.lts('apply', file(inGroup('kept')), '--prune')).toMatch(
      /^outcome.*\nDELETED +schedule +filed +loose\n1 entry/,
    );
    const old = file({ ...inGroup('c'), groups: [{ node_group: 'filed', max_running: 1 }] });
    expect(await suite.lts('apply', old, '--owner', 'ops', '--revision', '4')).toMatch(/^nothing was changed/);
    expect(await suite.lts('apply', file(inGroup('a')), '--owner', 'ops', '--prune')).toMatch(
      /^outcome.*\nDELETED +schedule +filed +b\n1 entry/,
    );
    const exported = await suite.lts('export', '--group', 'filed');
    expect(exported).not.toContain('max_running');
    expect(await suite.lts('apply', file(exported))).toMatch(/^2 entries are as the files say/);
  });
});
