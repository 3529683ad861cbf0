import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ClientDuplexStream } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { maxRefusedRecords } from '../../../shared/access/call-records.ts';
import { Rights } from '../../../shared/access/rights.ts';
import { roles } from '../../../shared/access/roles.ts';
import { isChange, type Rpc } from '../../../shared/access/rpc-row.ts';
import { rpcs } from '../../../shared/access/rpc-table.ts';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import type { LtsError } from '../../../shared/errors/lts-error.ts';
import { methodNamed } from '../../../shared/grpc/contract.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import type { MethodName, UnaryName } from '../../../shared/grpc/methods.ts';
import { newId } from '../../../shared/ids.ts';
import { eventually } from '../../kit/eventually.ts';
import { atEachDepth, foreignFields, requestsOf } from './borders/probes.ts';
import { bearer, foreign, granted, linked, marker, own, Scene, type Things, yearly } from './borders/scene.ts';
import { sized } from '../../kit/sized.ts';

/*
 * Each role in one group tries each method and each field of a job on another group, at the gateway and at the tracker.
 * `npm run mutations -- border` shows each check red without its guard.
 */

const scene = new Scene();
const nodes = (['gateway', 'tracker'] as const).slice(sized(1, 0));
let things: Things;
let before: unknown;

beforeAll(async () => {
  await scene.start();
  things = await scene.foreignThings();
  const running = await scene.stay(foreign, `${marker}-running`);
  things.runs.push(running.instance_id);
  const saves = [{ ...running, sequence: 1, chunks: [{ number: 1, records: marker }] }];
  await answerText(scene.addresses.tracker, await scene.token('work'), 'JobService/SaveJournals', {
    node_group: foreign,
    saves,
  });
  await scene.admin('JobService/SendMessage', { instance_id: running.instance_id, name: 'a', value: marker });
  before = await scene.othersState();
});
afterAll(() => scene.stop());

/** Calls that end what later ones need come last. */
const ends = ({ method }: Rpc): number =>
  ['ChangeWorkflow', 'Delete', 'Cancel'].findIndex((verb) => method.startsWith(verb));
const unary = rpcs
  .filter(({ name, scope }) => !methodNamed(name).responseStream && scope !== 'jobs')
  // A login takes long on purpose, and is about no group.
  .filter(({ effect }) => effect !== 'login')
  .toSorted((a, b) => ends(a) - ends(b));

const mayCall = (role: string, rpc: Rpc): boolean =>
  rpc.roles === 'everyone' || !new Rights([role]).groupsOf(rpc.roles).isEmpty;

/** The answer or the error of a call as text, with bytes as text, too. */
async function answerText(address: string, token: string, name: MethodName, request: object): Promise<string> {
  const answer = await scene
    .call(address, token, name as UnaryName, request)
    .catch(({ reason, message }: LtsError) => ({ reason, message }));
  return textOf(answer);
}

function textOf(value: unknown): string {
  return JSON.stringify(value, (_, member: { type?: string; data?: number[] } | null) =>
    member?.type === 'Buffer' ? Buffer.from(member.data ?? []).toString() : member,
  );
}

/** Whether an answer has something of the foreign group that its request did not have. */
function reveals(answer: string, request: object): boolean {
  const { job, jobs = [] } = request as { job?: Job; jobs?: Job[] };
  const given = [...Object.values(request), ...[job, ...jobs].map((each) => each?.node_group)]
    .flat()
    .filter((value) => typeof value === 'string' && value !== '*');
  const rest = given.reduce((text: string, value: string) => text.replaceAll(value, ''), answer) as string;
  // An answer without any name can tell something, too.
  if (given.includes(foreign) && !answer.startsWith('{"reason"')) return true;
  return [marker, foreign, ...things.runs].some((secret) => rest.includes(secret));
}

/** Waits until the jobs that the own group was given have done what they do. */
async function settled(): Promise<void> {
  await eventually(async () => (await busyRuns()).length === 0, { what: 'the own group is idle', everyMs: 200 });
}

/** The live runs of the own group that will end by themselves. */
async function busyRuns(): Promise<unknown[]> {
  const live = (await scene.runsOf(own)).filter(({ state }) => /READY|EXECUTING/.test(state));
  /** No worker takes the run, or one of its steps. */
  const isStuck = ({ instance_id: id, job }: (typeof live)[number]): boolean =>
    Boolean(job?.placement) ||
    !/^(echo|parts|fail|lts\..+)$/.test(job?.type ?? '') ||
    live.some((step) => step.parent === id && isStuck(step));
  return live
    .filter(({ job }) => /^(echo|parts|fail|lts\.workflow)$/.test(job?.type ?? ''))
    .filter((run) => !(run.parent === '' && run.job?.task_id.endsWith('-held')) && !isStuck(run));
}

function stream(
  address: string,
  token: string,
  name: MethodName,
): { call: ClientDuplexStream<object, object>; frames: object[]; ended: Promise<LtsError> } {
  const { path, requestSerialize, responseDeserialize } = methodNamed(name);
  const call = scene.client(address).makeBidiStreamRequest(path, requestSerialize, responseDeserialize, bearer(token));
  const frames: object[] = [];
  call.on('data', (frame: object) => frames.push(frame));
  onTestFinished(() => call.cancel());
  return { call, frames, ended: new Promise((resolve) => call.on('error', (error) => resolve(fromGrpcError(error)))) };
}

describe.each(nodes)('at the %s', (node) => {
  it.each(roles)('no method lets %s of one group read or change another', async (role) => {
    const [address, token] = [scene.addresses[node], await scene.token(`${role}:${granted}`)];
    const changes = unary.some(
      (rpc) => isChange(rpc) && rpc.route === 'owner' && rpc.roles !== 'everyone' && mayCall(role, rpc),
    );
    const leading = changes ? await scene.linkedThings(`${node}-${role}`) : { tasks: [], runs: [] };
    const revealing: string[] = [];
    for (const rpc of unary.filter((each) => mayCall(role, each))) {
      const all = isChange(rpc)
        ? { tasks: [...things.tasks, ...leading.tasks], runs: [...things.runs, ...leading.runs] }
        : things;
      const ask = async (request: object): Promise<void> => {
        const answer = await answerText(address, token, rpc.name, request);
        // The audit of the own group has the refused requests of these very tries.
        const shown = rpc.method === 'ListAudit' ? groupsOfAudit(answer) : answer;
        if (reveals(shown, request)) revealing.push(`${rpc.name} ${textOf(request)}: ${answer.slice(0, 300)}`);
      };
      const requests = requestsOf(rpc, all);
      for (let at = 0; at < requests.length; at += 20) await Promise.all(requests.slice(at, at + 20).map(ask));
    }
    expect(revealing).toEqual([]);
    await settled();
    expect(await scene.othersState()).toEqual(before);
    if (!changes) return;
    // A retry would fail again before it gets to the other group.
    const failed = await scene.admin('AdminService/ListInstances', {
      node_group: own,
      task_id: `${node}-${role}-failed`,
    });
    expect(failed.instances.map((run) => run.instance_id)).toEqual([leading.runs[0]]);
    // Resuming starts nothing before the time comes.
    const { entries } = await scene.admin('AdminService/ListAudit', {
      method: 'ResumeSchedule',
      target: leading.tasks[1] ?? '',
    });
    expect(entries.filter(({ reason }) => reason === '')).toEqual([]);
  });
});

// These leave names of the foreign group in the own one.
describe.each(nodes)('at the %s', (node) => {
  it.each(roles)('no field of a job lets %s of one group start, address or read another', async (role) => {
    const [address, token] = [scene.addresses[node], await scene.token(`${role}:${granted}`)];
    const prefix = `fields-${node}-${role}`;
    const parent = await scene.stay(own, prefix);
    const all = foreignFields(things).flatMap(atEachDepth);
    const named = (job: Job, at: number): Job => ({ node_group: own, task_id: `${prefix}-${at}`, ...job });
    const parts = all.map((job) => ({ ...job, parent: { ...parent, step: true, ...job.parent } }));
    // A part with the name and content of one in the foreign run.
    const twin = { task_id: 'part', type: 'echo', parent: { ...parent, repeats: things.runs[0] ?? '' } };
    const jobs = [...all, ...parts, twin].map(named);
    await answerText(address, token, 'JobService/SubmitJobs', { jobs });
    const { call, frames, ended } = stream(address, token, 'JobService/SubmitStream');
    call.write({ number: 1, jobs: jobs.map((job) => ({ ...job, task_id: `${job.task_id}-streamed` })) });
    await Promise.race([ended, once(call, 'data').catch(() => frames)]);
    const schedule = { node_group: own, task_id: `${prefix}-schedule` };
    for (const [at, job] of all.entries()) {
      if (mayCall(role, rpcs.find(({ method }) => method === 'SubmitJob') as Rpc))
        await answerText(address, token, 'JobService/SubmitJob', { job: named(job, -at - 1) });
      if (role !== 'operate') continue;
      // Each update finds a group for results that has no effect yet.
      const plain = { type: 'echo', ...yearly, submit_node_group: foreign, replace_on_exist: true };
      await scene.admin('JobService/SubmitJobs', { jobs: [{ ...plain, ...schedule }], no_fail_store: true });
      const change = at % 3 === 0 && job.need_feedback ? { need_feedback: true } : job;
      const answer = await answerText(address, token, 'ScheduleService/UpdateSchedule', { ...schedule, job: change });
      if (!answer.startsWith('{"reason"')) await scene.admin('ScheduleService/TriggerSchedule', schedule);
    }
    await settled();
    expect(await scene.othersState()).toEqual(before);
    expect((await scene.runsOf(own)).filter(({ message }) => message === marker)).toEqual([]);
    await scene.admin('JobService/CancelJob', { node_group: own, instance_id: parent.instance_id });
    await scene.admin('ScheduleService/DeleteSchedule', schedule).catch(() => undefined);
  });

  it('checks each save of a frame, and shows steps and messages only with payloads', async () => {
    const [address, token] = [scene.addresses[node], await scene.token(`work:${granted}`)];
    const runs = [await scene.stay(own, `saves-${node}`), await scene.stay(own, `saves-too-${node}`)];
    const saves = runs.map((run) => ({
      ...run,
      sequence: 1,
      value: '1',
      chunks: [{ number: 1, records: '["chosen"]' }],
    }));
    const { call } = stream(address, token, 'JobService/SaveStream');
    const answer = async (node_group: string, all: object[]): Promise<unknown> => {
      call.write({ number: 1, node_group, saves: all });
      return (await once(call, 'data'))[0];
    };
    const ofOthers = things.runs.map((instance_id) => ({ ...saves[1], instance_id }));
    expect(await answer(foreign, ofOthers)).toMatchObject({ error: { reason: 'NOT_PERMITTED' } });
    expect(await answer(own, [...saves, ...ofOthers])).toMatchObject({
      answers: ['', '', ...ofOthers.map(() => 'ATTEMPT_OVER')].map((reason) => ({ reason })),
    });
    call.end();
    const request = { instance_id: runs[0]?.instance_id, first: 1, last: 1 };
    await scene.admin('JobService/SendMessage', { instance_id: request.instance_id ?? '', name: 'a', value: 'chosen' });
    for (const name of ['JobService/ReadJournal', 'JobService/ListMessages'] as const)
      for (const [role, text] of [
        [`inspect:${granted}`, 'chosen'],
        [`read:${granted}`, 'NOT_PERMITTED'],
        [`inspect:${foreign}`, 'NOT_PERMITTED'],
      ] as const)
        expect(await answerText(address, await scene.token(role), name, request)).toContain(text);
    for (const { instance_id } of runs) await scene.admin('JobService/CancelJob', { node_group: own, instance_id });
  });

  it('takes values only for the runs of its group, and shows a feed only with payloads', async () => {
    const address = scene.addresses[node];
    const { instance_id, fencing_token } = await scene.stay(own, `feed-${node}`);
    const batch = { instance_id, fencing_token, first_number: 1, values: [{ json: '"chosen"' }] };
    const emit = async (role: string, node_group: string): Promise<string> =>
      answerText(address, await scene.token(role), 'JobService/Emit', { node_group, batches: [batch] });
    expect(await emit(`submit:${granted}`, own)).toContain('NOT_PERMITTED');
    expect(await emit(`work:${foreign}`, own)).toContain('NOT_PERMITTED');
    expect(await emit(`work:${foreign}`, foreign)).toContain('ATTEMPT_OVER');
    await emit(`work:${granted}`, own);
    for (const [role, node_group, text] of [
      [`inspect:${granted}`, own, /chosen/],
      [`submit:${granted}`, own, /chosen/],
      [`read:${granted}`, own, /NOT_PERMITTED/],
      [`inspect:${foreign}`, own, /NOT_PERMITTED/],
      [`inspect:${foreign}`, foreign, /NOT_PERMITTED|INSTANCE_NOT_FOUND/],
    ] as const) {
      const token = await scene.token(role);
      expect(await answerText(address, token, 'JobService/ReadFeed', { instance_id })).toMatch(text);
      const feeds = [{ instance_id }];
      expect(await answerText(address, token, 'JobService/ReadFeeds', { node_group, feeds })).toMatch(text);
    }
  });

  it('lets keep_edits change no schedule whose kept steps the caller may not start', async () => {
    const name = { node_group: own, task_id: `kept-${node}` };
    const steps = [{ name: 'there', job: { node_group: foreign, type: 'echo' } }];
    await scene.admin('JobService/SubmitJob', {
      job: { ...name, ...yearly, type: 'lts.workflow', workflow: { steps } },
    });
    const jobs = [{ ...name, ...yearly, payload: Buffer.from('chosen') }];
    const declare = async (...grants: string[]): Promise<string> =>
      answerText(scene.addresses[node], await scene.token(...grants), 'ScheduleService/ApplyDefinitions', {
        node_group: own,
        owner: `keeper-${node}`,
        keep_edits: true,
        jobs,
      });
    expect(await declare(`submit:${granted}`)).toContain('NOT_PERMITTED');
    expect(await declare(`submit:${granted}`, `submit:${foreign}`)).toContain('DEFINITION_OUTCOME_CHANGED');
    expect(await declare(`submit:${granted}`)).toContain('DEFINITION_OUTCOME_UNCHANGED');
    await scene.admin('ScheduleService/DeleteSchedule', name);
  });

  it('lets submit declare in its group what it may submit, and nothing else', async () => {
    const [address, token] = [scene.addresses[node], await scene.token(`submit:${granted}`)];
    const declare = (job: Job): Promise<string> => {
      const jobs = [{ node_group: own, task_id: `declared-${node}`, type: 'echo', ...yearly, ...job }];
      return answerText(address, token, 'ScheduleService/ApplyDefinitions', { node_group: own, owner: node, jobs });
    };
    expect(await declare({})).toContain('DEFINITION_OUTCOME_CREATED');
    const refused: Job[] = [
      { node_group: foreign },
      { type: 'lts.workflow', workflow: { steps: [{ name: 'there', job: { node_group: foreign, type: 'echo' } }] } },
      { need_feedback: true, submit_node_group: foreign },
      { inputs: { earlier: 'chosen' } },
    ];
    for (const job of refused) expect(await declare(job)).toContain('NOT_PERMITTED');
    const saved = { node_group: own, task_id: `put-${node}` };
    const put = (job: Job): Promise<string> =>
      answerText(address, token, 'ScheduleService/PutSchedule', {
        node_group: own,
        job: { ...saved, type: 'echo', ...yearly, ...job },
      });
    for (const job of refused) expect(await put(job)).toContain('NOT_PERMITTED');
    expect(await put({})).toContain('DEFINITION_OUTCOME_CREATED');
    await scene.admin('ScheduleService/DeleteSchedule', saved);
    const restore = (name: object, as = token): Promise<string> =>
      answerText(address, as, 'ScheduleService/RestoreSchedule', name);
    expect(await restore(saved, await scene.token(`read:${granted}`))).toContain('NOT_PERMITTED');
    expect(await restore(saved)).toMatch(/"changed": ?true/);
    await scene.admin('ScheduleService/DeleteSchedule', saved);
    // Only a caller who could submit the stored job may restore it.
    const crossing = { node_group: own, task_id: `crossing-${node}` };
    const workflow = { steps: [{ name: 'a', job: { type: 'echo', node_group: foreign } }] };
    await scene.admin('ScheduleService/PutSchedule', { node_group: own, job: { ...crossing, ...yearly, workflow } });
    await scene.admin('ScheduleService/DeleteSchedule', crossing);
    expect(await restore(crossing)).toContain('NOT_PERMITTED');
    expect(await declare({ title: 'changed' })).toContain('DEFINITION_OUTCOME_CHANGED');
    const { versions } = await scene.admin('ScheduleService/ListScheduleVersions', {
      node_group: own,
      task_id: `declared-${node}`,
    });
    expect(versions.map(({ caller }) => caller)).toEqual([`submit:${granted}`, `submit:${granted}`]);
    const emptied = await answerText(address, token, 'ScheduleService/ApplyDefinitions', {
      node_group: own,
      owner: node,
    });
    expect(emptied).toContain('DEFINITION_OUTCOME_DELETED');
    expect(await scene.othersState()).toEqual(before);
  });

  it('gives the results of a group only to its receivers', async () => {
    const { call, frames, ended } = stream(
      scene.addresses[node],
      await scene.token(`submit:${granted}`),
      'FeedbackService/WatchFeedback',
    );
    call.write({ hello: { submit_node_group: foreign, client_id: 'c' } });
    expect(await Promise.race([ended, once(call, 'data').catch(() => ended)])).toMatchObject({
      reason: 'NOT_PERMITTED',
    });
    expect(frames).toEqual([]);
  });

  it.each(['gateway', 'tracker'] as const)('checks each run of a wait at the %s', async (server) => {
    const id = await scene.submit(own, `awaited-${node}-${server}`, {
      type: 'echo',
      ext_params: { card: 'hidden-4711' },
    });
    const answers = async (role: string, node_group: string, ids: string[]): Promise<string> => {
      const { call, frames } = stream(scene.addresses[server], await scene.token(role), 'AdminService/WatchEnds');
      call.end({ runs: ids.map((instance_id) => ({ instance_id, node_group })) });
      await once(call, 'end');
      return textOf(frames);
    };
    const mixed = await answers(`submit:${granted}`, own, [...things.runs, id]);
    expect(mixed).toContain('hidden-4711');
    expect(mixed.match(/INSTANCE_NOT_FOUND/g)).toHaveLength(new Set(things.runs).size);
    expect([mixed.includes(marker), mixed.includes(foreign)]).toEqual([false, false]);
    expect(await answers(`submit:${granted}`, foreign, things.runs.slice(0, 1))).toContain('NOT_PERMITTED');
    expect(await answers(`submit:${granted}`, '', [id])).toContain('hidden-4711');
    expect(await answers(`submit:${granted}`, '', things.runs.slice(0, 1))).toContain('NOT_PERMITTED');
    const read = await answers(`read:${granted}`, own, [id]);
    expect([read.includes('SUCCEEDED'), read.includes('hidden-4711')]).toEqual([true, false]);
    const polled = async (role: string, node_group: string): Promise<string> => {
      const request = { runs: [...things.runs, id].map((instance_id) => ({ instance_id, node_group })) };
      return textOf([
        await scene.call(scene.addresses[server], await scene.token(role), 'AdminService/PollRuns', request),
      ]);
    };
    for (const group of [own, '']) {
      const reply = await polled(`submit:${granted}`, group);
      expect(reply.match(/INSTANCE_NOT_FOUND/g)).toHaveLength(new Set(things.runs).size);
      expect([reply.includes('hidden-4711'), reply.includes(marker), reply.includes(foreign)]).toEqual([
        true,
        false,
        false,
      ]);
    }
    expect(await polled(`submit:${granted}`, foreign)).not.toContain(marker);
    expect(await polled(`read:${granted}`, own)).not.toContain('hidden-4711');
  });

  it.each(['gateway', 'tracker'] as const)('shows a watcher at the %s what its roles allow', async (server) => {
    const group = { submit_node_group: `watched-${node}-${server}` };
    const { submit_node_group: name } = group;
    const job = { type: 'echo', ext_params: { card: 'hidden-4711' }, need_feedback: true, ...group };
    const run = { instance_id: await scene.run(own, name, job) };
    const seen = async (request: object, ...grants: string[]): Promise<string> => {
      const { call, ended } = stream(
        scene.addresses[server],
        await scene.token(...grants),
        'FeedbackService/WatchResults',
      );
      const result = new Promise((resolve) => call.on('data', ({ instance }) => instance && resolve(instance)));
      call.end(request);
      const text = textOf(await Promise.race([result, ended.then(({ reason, message }) => reason + message)]));
      return ['NOT_PERMITTED', 'SUCCEEDED', 'echo', 'hidden-4711', foreign]
        .filter((word) => text.includes(word))
        .join();
    };
    expect(await seen(run, `submit:${granted}`)).toBe('SUCCEEDED,echo,hidden-4711');
    expect(await seen(run, `read:${granted}`)).toBe('SUCCEEDED,echo');
    expect(await seen({ instance_id: things.runs[0] }, `submit:${granted}`)).toBe('NOT_PERMITTED');
    expect(await seen(group, `submit:${granted}`, `work:${name}`)).toBe('NOT_PERMITTED');
    expect(await seen(group, `submit:${name}`)).toBe('SUCCEEDED');
    expect(await seen(group, `submit:${name}`, `read:${granted}`)).toBe('SUCCEEDED,echo');
    expect(await seen(group, `read:${name}`, `inspect:${granted}`)).toBe('SUCCEEDED,echo,hidden-4711');
  });

  it('lets the token of a worker cancel runs, but no schedule', async () => {
    const token = await scene.token('work');
    const name = { node_group: own, task_id: `stock-${node}` };
    const id = await scene.submit(own, name.task_id, { type: 'stay', ...yearly });
    const { instance_id: run } = await scene.admin('ScheduleService/TriggerSchedule', name);
    const cancel = (request: object): Promise<string> =>
      answerText(scene.addresses[node], token, 'JobService/CancelJob', { ...name, ...request });
    expect(await cancel({})).toContain('without an instance_id: it needs the role submit or operate');
    await cancel({ instance_id: id });
    expect(await cancel({ instance_id: run })).toContain('CANCEL_OUTCOME_CANCEL');
    expect((await scene.admin('ScheduleService/GetSchedule', name)).schedule?.state).toBe('SCHEDULE_STATE_ACTIVE');
  });

  it('lets the role submit delete a schedule', async () => {
    const name = { node_group: own, task_id: `unsubscribed-${node}` };
    await scene.submit(own, name.task_id, { type: 'stay', ...yearly });
    await answerText(scene.addresses[node], await scene.token('submit'), 'ScheduleService/DeleteSchedule', name);
    expect((await scene.admin('ScheduleService/GetSchedule', name)).schedule?.state).toBe('SCHEDULE_STATE_DELETED');
  });

  it('lets no update change a schedule that has a step in another group', async () => {
    const [task_id] = (await scene.linkedThings(`update-${node}`)).tasks;
    const [address, token] = [scene.addresses[node], await scene.token(`operate:${granted}`)];
    const update = { node_group: own, task_id, job: { ext_params: { day: 'chosen' } } };
    expect(await answerText(address, token, 'ScheduleService/UpdateSchedule', update)).toContain(
      `needs the role operate:${linked}`,
    );
  });

  it('lets no call about a step or an inner workflow start a later step in another group', async () => {
    const inner = [
      { name: 'signal', job: { type: 'lts.wait', wait: { signal: 'go' } } },
      { name: 'pause', job: { type: 'lts.wait', wait: { timeout: 86_400_000 } } },
    ];
    const steps = [
      { name: 'inner', job: { type: 'lts.workflow', workflow: { steps: inner } } },
      { name: 'there', after: [{ step: 'inner' }], job: { node_group: linked, type: 'echo' } },
    ];
    const id = newId();
    await scene.admin('JobService/SubmitJob', {
      job: { instance_id: id, task_id: id, node_group: own, type: 'lts.workflow', workflow: { steps } },
    });
    const stepOf = (parent: string, name: string): Promise<string> =>
      eventually(async () => {
        const { instances } = await scene.admin('AdminService/ListInstances', { parent });
        return instances.find(({ job }) => job?.task_id === name)?.instance_id;
      });
    const innerId = await stepOf(id, 'inner');
    const calls: [MethodName, object][] = [
      ['JobService/SignalJob', { instance_id: await stepOf(innerId, 'signal'), name: 'go', value: '1' }],
      ['JobService/SignalJob', { instance_id: innerId, name: 'go', value: '1' }],
      ['JobService/ChangeWorkflow', { instance_id: innerId, change: 'WORKFLOW_CHANGE_RELEASE' }],
      ['JobService/RunNow', { instance_id: await stepOf(innerId, 'pause') }],
    ];
    const [address, token] = [scene.addresses[node], await scene.token(`operate:${granted}`)];
    for (const [name, request] of calls)
      expect(await answerText(address, token, name, { node_group: own, ...request })).toContain(
        `needs the role operate:${linked}`,
      );
    await scene.admin('JobService/CancelJob', { node_group: own, instance_id: id });
  });

  it('lets no cancel release a held workflow that has a step in another group', async () => {
    const [, id = ''] = (await scene.linkedThings(`hold-${node}`)).runs;
    await scene.admin('JobService/ChangeWorkflow', {
      node_group: own,
      instance_id: id,
      change: 'WORKFLOW_CHANGE_HOLD',
    });
    const holds = async (): Promise<string[]> => {
      const { instances } = await scene.admin('AdminService/ListInstances', {
        parent: id,
        states: ['INSTANCE_STATE_WAITING'],
      });
      return instances.map((part) => part.instance_id);
    };
    const [hold = ''] = await holds();
    const [address, token] = [scene.addresses[node], await scene.token(`operate:${granted}`)];
    expect(await answerText(address, token, 'JobService/CancelJob', { node_group: own, instance_id: hold })).toContain(
      `needs the role operate:${linked}`,
    );
    await scene.call(address, token, 'JobService/CancelJobs', { node_group: own, states: ['INSTANCE_STATE_WAITING'] });
    expect(await holds()).toEqual([hold]);
  });

  it('refuses a job that would read as one of another group when it runs again', async () => {
    const other = encodeJob({ node_group: foreign });
    // Field 36, a text, with the wire type of a number, and once more as it should be.
    const job = Buffer.concat([
      encodeJob({ node_group: own, task_id: 'cut' }),
      Buffer.from([0xa0, 0x02, other.length, ...other, 0xa2, 0x02, 0]),
    ]);
    const request = Buffer.concat([Buffer.from([0x0a, job.length]), job]);
    for (const role of [`submit:${granted}`, 'administer']) {
      const submit = scene.call(scene.addresses[node], await scene.token(role), 'JobService/SubmitJob', request);
      await expect(submit).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
    }
  });

  it('records refused changes up to a bound for each caller', async () => {
    const caller = [`read:${granted}`, `work:${node}`];
    const token = await scene.token(...caller);
    const request = { node_group: foreign, task_id: things.tasks[0] };
    const tries = 3 * maxRefusedRecords;
    await Promise.all(
      Array.from({ length: tries }, () =>
        answerText(scene.addresses[node], token, 'ScheduleService/DeleteSchedule', request),
      ),
    );
    const records = await eventually(async () => {
      const { entries } = await scene.admin('AdminService/ListAudit', { caller: caller.join('+') });
      const single = entries.filter(({ jobs }) => jobs === 0);
      return single.length >= maxRefusedRecords && single;
    });
    // The tries may fall into two minutes.
    expect(records.length).toBeLessThan(tries);
    expect(records[0]).toMatchObject({
      method: 'DeleteSchedule',
      node_group: foreign,
      target: request.task_id,
      reason: 'NOT_PERMITTED',
    });
  });

  it('refuses a job with a field of a later release, and does not store it', async () => {
    const job = Buffer.concat([encodeJob({ node_group: own, task_id: 'later' }), Buffer.from([0x98, 0x06, 1])]);
    const request = Buffer.concat([Buffer.from([0x0a, job.length]), job]);
    const submit = scene.call(scene.addresses[node], await scene.token('administer'), 'JobService/SubmitJob', request);
    await expect(submit).rejects.toMatchObject({
      reason: 'OLDER_TRACKER',
      message: expect.stringContaining('field 99'),
    });
  });

  it('refuses an update with a field of a later release', async () => {
    const name = { node_group: own, task_id: `later-${node}` };
    await scene.submit(own, name.task_id, { type: 'echo', ...yearly });
    // Field 4, the job, with its priority (7) and a field 99.
    const job = Buffer.from([0x22, 5, 0x38, 1, 0x98, 0x06, 1]);
    const request = Buffer.concat([methodNamed('ScheduleService/UpdateSchedule').requestSerialize(name), job]);
    for (const role of [`operate:${granted}`, ...(node === 'tracker' ? ['administer'] : [])])
      await expect(
        scene.call(scene.addresses[node], await scene.token(role), 'ScheduleService/UpdateSchedule', request),
      ).rejects.toMatchObject({ reason: 'OLDER_TRACKER' });
  });
});

function groupsOfAudit(answer: string): string {
  const { entries } = JSON.parse(answer) as { entries?: { node_group: string }[] };
  return entries === undefined ? answer : textOf(entries.map((entry) => entry.node_group));
}

it('lets a worker neither join another group nor speak for its attempts', async () => {
  const token = await scene.token(`work:${granted}`);
  const hello = { node_id: 'other', incarnation: newId(), types: ['none'], work_threads: 1 };
  const joining = stream(scene.addresses.tracker, token, 'WorkerService/Work');
  joining.call.write({ hello: { ...hello, node_group: foreign } });
  expect(await Promise.race([joining.ended, once(joining.call, 'data').catch(() => joining.ended)])).toMatchObject({
    reason: 'NOT_PERMITTED',
  });

  const [attempt] = (await scene.admin('AdminService/ListAttempts', { instance_id: things.runs.at(-1) ?? '' }))
    .attempts;
  const [run, incarnation = ''] = [{ instance_id: things.runs.at(-1), attempt: 1 }, attempt?.incarnation];
  const { call, frames } = stream(scene.addresses.tracker, token, 'WorkerService/Work');
  call.write({ hello: { ...hello, node_group: own, predecessors: [incarnation] } });
  call.write({ inventory: { held: [], end: true } });
  call.write({ progress: { entries: [{ ...run, progress: 0.5, text: 'chosen' }] } });
  call.write({ logs: { sequence: 1, lines: [{ ...run, at: Date.now(), text: 'chosen' }] } });
  const results = [{ ...run, incarnation, outcome: 'ATTEMPT_OUTCOME_SUCCESS', message: 'chosen' }];
  call.write({ results: { sequence: 1, results, predecessors: [incarnation], ended: [incarnation] } });
  await eventually(() => /"results_ack".*"logs_ack"|"logs_ack".*"results_ack"/.test(textOf(frames)));
  expect(await scene.othersState()).toEqual(before);
  const named = { instance_id: run.instance_id ?? '' };
  const seen = [
    await scene.admin('AdminService/GetInstance', named),
    await scene.admin('AdminService/ListLogs', named),
  ];
  expect(textOf(seen)).not.toContain('chosen');
});

it('shows scripts, queries and the output of failures only to those who may inspect them', async () => {
  const server = createServer((_, response) => response.writeHead(404).end('private body')).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/run?key=private`;
  const script = { program: 'sh', text: 'echo private output; exit 65', arguments: ['private'] };
  const results = { need_feedback: true, submit_node_group: own };
  const works: Job[] = [{ script }, { web_call: { url } }, { workflow: { steps: [{ name: 'a', job: { script } }] } }];
  const runs = await Promise.all(works.map((job, at) => scene.run(own, `shown-${at}`, { ...job, ...results })));
  const retrying = { script: { ...script, text: 'echo private output; exit 1' }, max_retry_times: 1 };
  runs.push(await scene.submit(own, 'shown-retrying', { ...retrying, retry_policy: { delay: 3_600_000 } }));
  await eventually(
    async () =>
      (await scene.admin('AdminService/GetInstance', { instance_id: runs.at(-1) ?? '' })).instance?.retry_times === 1,
  );
  await scene.submit(own, 'shown-schedule', { script, ...yearly });
  const showing = async (role: string): Promise<string[]> => {
    const [address, token] = [scene.addresses.gateway, await scene.token(role)];
    const found = new Set<string>();
    for (const rpc of unary.filter((each) => each.effect === 'read' && mayCall(role, each)))
      for (const request of requestsOf(rpc, { runs, tasks: ['shown-schedule'] }).filter(
        (each) => !textOf(each).includes(foreign),
      ))
        if ((await answerText(address, token, rpc.name, { ...request, page_size: 20 })).includes('private'))
          found.add(rpc.method);
    const searched = await scene.call(address, token, 'AdminService/ListInstances', { text: 'private out' });
    return [...found, ...(searched.instances.length > 0 ? ['search'] : [])];
  };
  expect(await showing(`read:${granted}`)).toEqual([]);
  expect(await showing(`inspect:${granted}`)).toEqual(
    expect.arrayContaining([
      'GetInstance',
      'ListInstances',
      'ListAttempts',
      'ListLogs',
      'ListFeedback',
      'ListFailures',
      'GetSchedule',
      'ListSchedules',
      'ListScheduleVersions',
      'search',
    ]),
  );
});

it('lets an operator of both groups start a workflow with a step in the other', async () => {
  const [task = ''] = (await scene.linkedThings('both')).tasks;
  const token = await scene.token(`operate:${granted}`, `operate:${linked}`);
  await scene.call(scene.addresses.gateway, token, 'ScheduleService/TriggerSchedule', {
    node_group: own,
    task_id: task,
  });
  const ended = await eventually(async () => (await scene.runsOf(linked)).find(({ ended_at: at }) => at > 0));
  expect(ended.state).toBe('INSTANCE_STATE_SUCCEEDED');
});

it.each(['gateway', 'tracker'] as const)(
  'an id or request id alone cancels only in the own group: %s',
  async (node) => {
    const token = await scene.token(`submit:${granted}`);
    const cancel = (request: object): Promise<string> =>
      answerText(scene.addresses[node], token, 'JobService/CancelJob', request);
    const hidden = await scene.submit(foreign, node, { delay: '1d', request_id: node });
    const instance_id = await scene.submit(own, `alone-${node}`, { delay: '1d' });
    expect(await cancel({ instance_id: hidden })).toContain('which is of another group');
    expect(await cancel({ instance_id, request_id: node })).toContain('INSTANCE_NOT_FOUND');
    expect(await cancel({ instance_id, request_id: node, node_group: foreign })).toContain('NOT_PERMITTED');
    expect(await cancel({ instance_id })).toContain('CANCEL_OUTCOME_CANCELLED');
  },
);

// Last, since it ends what the foreign group has.
it('reaches the foreign group with these requests if the token allows it, so that none of them is empty', async () => {
  const token = await scene.token('administer');
  const missing: string[] = [];
  // The calls of workers need the role work, and an attempt of their own.
  const scoped = unary.filter((each) => typeof each.scope !== 'string' && mayCall('administer', each));
  // An erasure leaves no log to read.
  for (const rpc of scoped.toSorted((a, b) => Number(a.method === 'EraseJobs') - Number(b.method === 'EraseJobs'))) {
    const requests = requestsOf(rpc, things).filter((request) => !textOf(request).includes(own));
    const answers: [string, object][] = [];
    for (const request of requests)
      answers.push([await answerText(scene.addresses.gateway, token, rpc.name, request), request]);
    if (
      !answers.some(
        ([answer, request]) => !answer.startsWith('{"reason"') && (isChange(rpc) || reveals(answer, request)),
      )
    )
      missing.push(rpc.method);
  }
  // No job lies in the FailStore of the gateway. catalog-borders.system.test.ts has the warning that GetCluster has for a group.
  expect(missing).toEqual(['GetCluster', 'ListEntries']);
});

it('the plan of a retry names work in another group only to callers with a role there', async () => {
  const steps = [
    { name: 'first', job: { type: 'fail' } },
    { name: 'refund', job: { type: 'echo' }, on_any_failure: true, undoes: true },
  ];
  const there = { name: 'there', job: { node_group: linked, workflow: { steps } } };
  const id = await scene.run(own, 'planned', { workflow: { steps: [there] } });
  const planFor = async (...grants: string[]): Promise<string> => {
    const request = { node_group: own, instance_id: id, only_failed: true, dry_run: true, force: true };
    return answerText(scene.addresses.gateway, await scene.token(...grants), 'JobService/RetryJobs', request);
  };
  const hidden = await planFor(`operate:${granted}`);
  expect([hidden.includes('CHANGED'), hidden.includes('refund')]).toEqual([true, false]);
  expect(await planFor(`operate:${granted}`, `operate:${linked}`)).toContain('step refund of run');
});

it('erases a workflow only with a role in the groups of its steps', async () => {
  const there = { name: 'there', job: { node_group: linked, type: 'echo' } };
  const request = { node_group: own, instance_id: await scene.run(own, 'erased', { workflow: { steps: [there] } }) };
  const eraseWith = async (...grants: string[]): Promise<string> =>
    answerText(scene.addresses.gateway, await scene.token(...grants), 'JobService/EraseJobs', request);
  expect(await eraseWith(`operate:${granted}`)).toContain('NOT_PERMITTED');
  expect(await eraseWith(`operate:${granted}`, `operate:${linked}`)).toMatch(/erased\W+true/);
});
