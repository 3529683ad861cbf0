import { describe, expect, it } from 'vitest';
import { methodAt } from '../grpc/contract.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import { encodeJob } from '../grpc/codecs/job-codec.ts';
import { newId } from '../ids.ts';
import { recordCaller } from './caller.ts';
import { GroupGuard, requireGroup } from './group-guard.ts';
import { Rights } from './rights.ts';
import { rpcs } from './rpc-table.ts';

const runs: Record<string, string> = { [newId()]: 'billing', [newId()]: 'etl-1', [newId()]: 'secret' };
const idOf = (group: string): string => Object.keys(runs).find((id) => runs[id] === group) ?? '';
const guard = new GroupGuard(async (id) => runs[id]);

/** Makes a call as an application with these roles, and returns the reply or the reason of the refusal. */
async function call(roles: string[], method: string, request: object, reply: object = {}): Promise<unknown> {
  const caller = { name: 'app', rights: new Rights(roles) };
  try {
    return await guard.handle(caller, `/lts.v1.${method}`, request, () => reply);
  } catch (error) {
    return (error as { reason: string }).reason;
  }
}

const instance = (node_group: string): object => ({
  job: { node_group, payload: Buffer.from('text'), ext_params: { key: 'value' } },
  message: 'done',
});

describe('a caller with a role in some groups', () => {
  it('changes and reads only what belongs to them, however it is named', async () => {
    const ended = async (request: object): Promise<unknown[]> =>
      Promise.all(
        ['AdminService/ExplainInstance', 'JobService/CancelJob', 'JobService/RetryJobs'].map((method) =>
          call(['operate:billing', 'operate:etl-*'], method, request),
        ),
      );
    for (const group of ['billing', 'etl-1']) {
      expect(await ended({ instance_id: idOf(group), node_group: '' })).toEqual([{}, {}, {}]);
      expect(await ended({ instance_id: '', node_group: group })).toEqual([{}, {}, {}]);
    }
    const refused = ['NOT_PERMITTED', 'NOT_PERMITTED', 'NOT_PERMITTED'];
    expect(await ended({ instance_id: idOf('secret'), node_group: 'billing' })).toEqual(refused);
    expect(await ended({ instance_id: idOf('billing'), node_group: 'secret' })).toEqual(refused);
    expect(await ended({ instance_id: '', node_group: 'billing-2' })).toEqual(refused);
    expect(await ended({ instance_id: '', node_group: '' })).toEqual(refused);
    // The handler says that there is none.
    expect(await ended({ instance_id: newId(), node_group: '' })).toEqual([{}, {}, {}]);
  });

  it.each([
    ['read', {}, false],
    ['read', { node_group: 'billing' }, false],
    ['read', { in_payloads: false }, true],
    ['read inspect', {}, true],
    ['operate:etl-*', {}, true],
    ['read inspect:etl-*', {}, false],
    ['read inspect:etl-*', { node_group: 'etl-1' }, true],
    ['read inspect:etl-*', { node_groups: ['etl-1', 'e*'] }, false],
    ['read inspect:etl-*', { node_group: 'secret', node_groups: ['etl-1'] }, false],
  ])('searches only payloads that it may see: %s, %o', async (roles, fields, isAllowed) => {
    const request = { node_group: '', node_groups: [], text: 'a', in_payloads: true, ...fields };
    expect(await call(roles.split(' '), 'AdminService/ListInstances', request)).toEqual(
      isAllowed ? {} : 'NOT_PERMITTED',
    );
  });

  it('may not make calls about the whole cluster', async () => {
    const all = rpcs.flatMap(({ name, scope }) => (scope === 'cluster' ? [name] : []));
    expect(all).toContain('AdminService/ResendFeedback');
    for (const method of all) {
      expect(await call(['administer:*'], method, {})).toEqual({});
      expect(await call(['administer:billing'], method, {})).toBe('NOT_PERMITTED');
    }
  });

  it('sees only their rows in lists, and what belongs to no group', async () => {
    const reply = { queues: ['billing', 'secret', 'etl-2'].map((node_group) => ({ node_group })), missing: ['a:1'] };
    expect(await call(['read:etl-*'], 'AdminService/ListQueues', { node_group: '' }, reply)).toEqual({
      queues: [{ node_group: 'etl-2' }],
      missing: ['a:1'],
    });
    const nodes = { nodes: [{ node_group: '', node_id: 'tracker' }, { node_group: 'secret' }] };
    expect(await call(['work:billing'], 'AdminService/ListNodes', {}, nodes)).toEqual({ nodes: [nodes.nodes[0]] });
    expect(await call(['read:billing'], 'AdminService/ListQueues', { node_group: 'secret' })).toBe('NOT_PERMITTED');
  });

  it('gets lists that the server has limited to its groups', async () => {
    const list = async (method: string, request: object): Promise<unknown> => {
      let asked: unknown;
      const caller = { name: 'app', rights: new Rights(['administer:billing', 'administer:etl-*']) };
      try {
        await guard.handle(caller, `/lts.v1.${method}`, request, (given) => {
          asked = given;
          return {};
        });
        return asked;
      } catch (error) {
        return (error as { reason: string }).reason;
      }
    };
    for (const method of ['AdminService/ListInstances', 'ScheduleService/ListSchedules', 'AdminService/ListAudit']) {
      const all = { node_group: '', node_groups: [] };
      expect(await list(method, all)).toEqual({ node_group: '', node_groups: ['billing', 'etl-*'] });
      for (const fitting of [
        { ...all, node_group: 'billing' },
        { ...all, node_groups: ['etl-1', 'etl-2*'] },
      ])
        expect(await list(method, fitting)).toEqual(fitting);
      for (const wider of ['*', 'et*', 'billing*', 'secret'])
        expect(await list(method, { ...all, node_groups: ['billing', wider] })).toBe('NOT_PERMITTED');
    }
    const owed = { submit_node_group: '', submit_node_groups: [] };
    const limited = { ...owed, submit_node_groups: ['billing', 'etl-*'] };
    expect(await list('AdminService/ListFeedback', owed)).toEqual(limited);
  });

  it('submits only to them: other jobs of a batch are rejected', async () => {
    const jobs = ['billing', 'secret', 'billing'].map((node_group) => encodeJob({ task_id: 't', node_group }));
    const given: unknown[] = [];
    const caller = { name: 'app', rights: new Rights(['submit:billing']) };
    const reply = await guard.handle(caller, '/lts.v1.JobService/SubmitJobs', { jobs }, (request) => {
      given.push(...request.jobs);
      return { results: request.jobs.map((_, i) => ({ instance_id: String(i) })) };
    });
    expect(given).toEqual([jobs[0], jobs[2]]);
    expect(reply.results).toEqual([
      { instance_id: '0' },
      expect.objectContaining({ outcome: 'SUBMIT_OUTCOME_REJECTED', reason: 'NOT_PERMITTED' }),
      { instance_id: '1' },
    ]);
    expect(await call(['submit:billing'], 'JobService/SubmitJob', { job: jobs[1] })).toBe('NOT_PERMITTED');
  });

  it('needs the groups of all steps of a workflow', async () => {
    const step = { name: 'a', job: { node_group: 'secret', payload: Buffer.from('text') } };
    const inner = { name: 'b', job: { workflow: { steps: [step] } } };
    const job = { task_id: 't', node_group: 'billing', workflow: { steps: [inner] } };
    const submit = (...roles: string[]): Promise<unknown> =>
      call(roles, 'JobService/SubmitJob', { job: encodeJob(job) });
    expect(await submit('submit:billing')).toBe('NOT_PERMITTED');
    expect(await submit('submit:billing', 'submit:secret')).toEqual({});
    const change = (...roles: string[]): Promise<unknown> =>
      call(roles, 'ScheduleService/UpdateSchedule', { node_group: 'billing', task_id: 't', job });
    expect(await change('operate:billing')).toBe('NOT_PERMITTED');
    expect(await change('operate:billing', 'operate:secret')).toEqual({});
    const shown = await call(
      ['read'],
      'AdminService/GetInstance',
      { instance_id: idOf('billing') },
      { instance: { job } },
    );
    expect(JSON.stringify(shown)).not.toContain(JSON.stringify(Buffer.from('text')));
  });

  it('follows the id of a submit only to their runs', async () => {
    const follow = (group: string, named = ''): Promise<unknown> => {
      const request = { instance_id: newId(), node_group: named, follow_submit: true };
      return call(['submit:billing'], 'AdminService/GetInstance', request, { instance: instance(group) });
    };
    expect(await follow('billing')).toEqual({ instance: instance('billing') });
    expect([await follow('secret'), await follow('secret', 'billing')]).toEqual(['NOT_PERMITTED', 'NOT_PERMITTED']);
  });

  it('opens streams only for them', () => {
    const stream = { getPath: () => '/lts.v1.WorkerService/Work' };
    recordCaller(stream, { name: 'app', rights: new Rights(['work:billing']) });
    requireGroup(stream, 'billing');
    expect(() => requireGroup(stream, 'secret')).toThrow('its token allows this for billing');
  });
});

it('lets a worker submit parts of its runs, and nothing else', async () => {
  const submit = (job: Job): Promise<unknown> => call(['work'], 'JobService/SubmitJob', { job: encodeJob(job) });
  const parent = { instance_id: newId(), fencing_token: 1 };
  expect(await submit({ task_id: '1', node_group: 'g', parent })).toEqual({});
  expect(await submit({ task_id: '1', node_group: 'g' })).toBe('NOT_PERMITTED');
});

describe('the fields that tie a job to other runs', () => {
  const submit = (roles: string, job: Job): Promise<unknown> =>
    call(roles.split(' '), 'JobService/SubmitJob', { job: encodeJob({ task_id: 't', node_group: 'billing', ...job }) });
  const parent = { instance_id: idOf('billing'), fencing_token: 1 };
  const context = { inputs: { load: '1' }, root_run: { task_id: 'r' }, repeats: idOf('billing') };

  it.each<[string, Job, boolean]>([
    ['submit', { parent }, false],
    ['submit', { shard: { index: 0, count: 1 } }, false],
    ['submit', { inputs: context.inputs }, false],
    ['submit', { root_run: context.root_run }, false],
    ['submit', { repeats: context.repeats }, false],
    ['submit work:etl-1', { parent }, false],
    ['work:billing', { parent, ...context }, true],
    ['work:etl-1 submit:billing', context, true],
    ['administer:billing', context, true],
    ['submit work', { rerun: { succeeded_steps: ['pay'] } }, false],
    ['submit operate:billing', { rerun: { succeeded_steps: ['pay'] } }, true],
    ['administer:billing work', { known_result: '' }, false],
    ['administer:billing', { repeats: idOf('secret') }, false],
    ['work:billing', { parent: { ...parent, repeats: idOf('secret') } }, false],
  ])('are for those who may write them: %s, %j', async (roles, job, isAllowed) => {
    expect(await submit(roles, job)).toEqual(isAllowed ? {} : 'NOT_PERMITTED');
  });

  it('include the group for results only if a result is sent', async () => {
    expect(await submit('submit:billing', { submit_node_group: 'secret' })).toEqual({});
    const job = { submit_node_group: 'secret', need_feedback: true };
    expect([await submit('submit:billing', job), await submit('submit:billing submit:secret', job)]).toEqual([
      'NOT_PERMITTED',
      {},
    ]);
  });

  it('may be some of a later release, which a server does not pass on unchecked', async () => {
    const job = Buffer.concat([encodeJob({ task_id: 't', node_group: 'billing' }), Buffer.from([0x98, 0x06, 1])]);
    expect(await call(['submit:billing'], 'JobService/SubmitJob', { job })).toBe('OLDER_TRACKER');
    expect(await call(['submit'], 'JobService/SubmitJob', { job })).toEqual({});
  });
});

it('shows payloads only to those who may inspect jobs, also when a gateway passes bytes on', async () => {
  const path = 'AdminService/GetInstance';
  const reply = { instance: instance('billing') };
  const request = { instance_id: idOf('billing') };
  for (const roles of [['inspect'], ['read', 'inspect:billing'], ['operate'], ['submit:billing']])
    expect(await call(roles, path, request, reply)).toEqual(reply);
  const hidden = {
    instance: {
      job: { node_group: 'billing', payload: Buffer.alloc(0), ext_params: {} },
      job_incomplete: true,
      message: 'done',
      run_state: null,
    },
  };
  for (const roles of [['read'], ['read', 'inspect:etl-*']])
    expect(await call(roles, path, request, reply)).toEqual(hidden);

  const method = methodAt(`/lts.v1.${path}`);
  if (method === undefined) throw new Error('the contract has no GetInstance');
  const bytes = await call(['read'], path, method.requestSerialize(request), method.responseSerialize(reply));
  expect(method.responseDeserialize(bytes as Buffer)).toMatchObject({
    instance: { job: { payload: Buffer.alloc(0), ext_params: {} }, message: 'done' },
  });
});

it('marks the schedules whose payloads or parameters it has left out', async () => {
  const schedule = (job: object): object => ({ job: { node_group: 'g', ...job } });
  const inStep = { workflow: { steps: [{ name: 'a', job: { ext_params: { a: '' } } }] } };
  const reply = { schedules: [schedule({ payload: Buffer.from('x') }), schedule(inStep), schedule({})] };
  const marks = async (role: string): Promise<unknown[]> => {
    const shown = await call([role], 'ScheduleService/ListSchedules', { node_group: 'g' }, reply);
    return (shown as { schedules: { payloads_hidden?: boolean }[] }).schedules.map((each) => each.payloads_hidden);
  };
  expect(await marks('read')).toEqual([true, true, false]);
  expect(await marks('inspect')).toEqual([undefined, undefined, undefined]);
});
