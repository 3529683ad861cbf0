// System parts: none.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { group, otherGroup, Suite } from '../../harness/one-process/suite.ts';

describe.each(['sqlite', 'postgres'] as const)('the health of runs and schedules on %s', (store) => {
  const suite = new Suite();
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  const yearly = { node_group: group, type: 'work', cron_expression: '0 0 1 1 *' };
  const tasksOf = async (filter: object): Promise<unknown[]> =>
    (await suite.client.schedules.list(filter)).schedules.map(({ job }) => job?.task_id);

  it('names the worker and the start of the attempt with which a run has ended', async () => {
    const {
      instance_id: id,
      last_task_tracker: worker,
      last_assigned_at: at,
    } = await suite.run('one', { type: 'work' });
    const { attempts } = JSON.parse(await suite.lts('job', 'get', id, '-o', 'json')) as { attempts: object[] };
    expect(attempts).toMatchObject([{ task_tracker: worker, assigned_at: at }]);
    expect(['w1', 'w2']).toContain(worker);
    await suite.client.submit({ task_id: 'never', node_group: 'nobody' });
    await suite.client.cancel({ task_id: 'never', node_group: 'nobody' });
    const { instances } = await suite.client.list({ node_group: 'nobody' });
    expect(instances).toMatchObject([{ last_task_tracker: '', last_assigned_at: 0 }]);
  });

  it('counts the failed steps of a workflow that succeeds, also in another group', async () => {
    suite.witness.on('flow', (visit) => visit.fail());
    const steps = [
      { name: 'check', job: { type: 'work', node_group: otherGroup } },
      { name: 'publish', job: { wait: { timeout: 1 } }, after: [{ step: 'check' }] },
      { name: 'tell', job: { wait: { timeout: 1 } }, after: [{ step: 'check', when: 'EDGE_WHEN_FAILURE' as const }] },
    ];
    await suite.run('flow', { workflow: { steps } });
    await suite.run('fine', { workflow: { steps } });
    const { instances } = await suite.client.list({ node_group: group, type: 'lts.workflow', with_steps: true });
    expect(instances).toMatchObject([
      { job: { task_id: 'fine' }, state: 'INSTANCE_STATE_SUCCEEDED', failed_steps: 0, skipped_steps: 0 },
      { job: { task_id: 'flow' }, state: 'INSTANCE_STATE_SUCCEEDED', failed_steps: 1, skipped_steps: 1 },
    ]);
  });

  it('counts a run whose shards failed once, under their cause', async () => {
    suite.witness.on('cut', (visit) => visit.fail());
    await suite.run('cut', { type: 'work', sharding: { count: 3 } });
    const list = await suite.lts('failure', 'list', '--group', group, '--type', 'work', '-o', 'json');
    expect(JSON.parse(list)).toMatchObject([
      { count: 1, parent: '', message: expect.stringMatching(/^3 of 3 shards/) },
    ]);
  });

  it.each([group, otherGroup])('counts the failed steps of nested workflows in group %s', async (where) => {
    const task = `outer-${where}`;
    suite.witness.on(task, (visit) => visit.fail());
    const inner = { workflow: { steps: [{ name: 'check', optional: true, job: { type: 'work' } }] } };
    const middle = { node_group: where, workflow: { steps: [{ name: 'inner', job: inner }] } };
    await suite.run(task, { workflow: { steps: [{ name: 'middle', job: middle }] } });
    const { instances } = await suite.client.list({ node_group: group, task_id: task, with_steps: true });
    expect(instances).toMatchObject([{ state: 'INSTANCE_STATE_SUCCEEDED', failed_steps: 1, skipped_steps: 0 }]);
  });

  it('lists failing schedules page by page, until a run of their task succeeds', async () => {
    const isFailing = new Set(['a', 'b']);
    const run = async (task: string): Promise<void> => {
      const { instance_id: id } = await suite.client.schedules.trigger({ node_group: group, task_id: task });
      await eventually(async () => (await suite.client.get({ instance_id: id })).ended_at > 0);
    };
    for (const task of ['a', 'b', 'c']) {
      suite.witness.on(task, (visit) => (isFailing.has(task) ? visit.fail() : visit.succeed()));
      await suite.submit(task, yearly);
      await run(task);
    }
    const first = await suite.client.schedules.list({ failing: true, page_size: 1 });
    expect(first.schedules).toMatchObject([{ job: { task_id: 'a' }, job_incomplete: false }]);
    expect(await tasksOf({ failing: true, page_token: first.next_page_token })).toEqual(['b']);
    expect(await tasksOf({ failing: true, node_group: otherGroup })).toEqual([]);
    isFailing.delete('a');
    await run('a');
    expect(await tasksOf({ failing: true })).toEqual(['b']);
    isFailing.add('a');
    await run('a');
    expect(await tasksOf({ failing: true })).toEqual(['a', 'b']);
  });

  it('finds the schedules that a follower follows', async () => {
    await suite.client.submit({ ...yearly, task_id: 'load', followers: ['bill', 'c'] });
    expect([await tasksOf({ follower: 'bill' }), await tasksOf({ follower: 'load' })]).toEqual([['load'], []]);
  });
});
