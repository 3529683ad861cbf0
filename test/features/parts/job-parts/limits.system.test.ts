import { expect, it } from 'vitest';
import { z } from 'zod';
import { runOnce } from '../../../../services/embedded/testing.ts';
import { durable, type JobPart, type NamedPart, type Runner } from '../../../../services/task-tracker/index.ts';
import { jobType } from '../../../../services/task-tracker/job-type.ts';
import { newId } from '../../../../shared/ids.ts';
import { partIdOf, partPrefixOf } from '../../../../shared/workflow/part-id.ts';
import { eventually } from '../../../kit/eventually.ts';
import { played } from '../../../kit/played.ts';
import { ended, failUnlessDone, job, task, Turnstile, warningsOf } from './shop.ts';

const payload = z.object({ tenant: z.string(), to: z.string() });
const mailIn = (group: string) =>
  jobType({
    type: 'mail',
    node_group: group,
    payload,
    result: z.object({ cost: z.number() }),
    limit_key: ({ tenant }) => tenant,
  });
const addresses = ["sean.o'brien@example.ie", '北京 (1)', 'https://example.com/'.padEnd(1_000, 'x'), '0012', '12', 'f'];
const partsOf = (group: string): JobPart[] => addresses.map((to) => mailIn(group).part(to, { tenant: '北京科技', to }));

it.each(['office', 'mail'])("parts keep their type's key and typed result in the group %s", async (group) => {
  const mail = mailIn(group);
  const gate = new Turnstile();
  const month: Runner = async ({ runParts }) => {
    const costs: [string, number][] = [];
    for await (const part of (await runParts('mails', partsOf(group))).results())
      costs.push([part.name, mail.result(part).cost]);
    return costs;
  };
  const sender = mail.runner(async ({ to }) => {
    await gate.pass(to);
    return { cost: to.length };
  });
  const workers = [
    { nodeGroup: 'office', runners: { month } },
    { nodeGroup: group, runners: sender },
  ];
  const lts = await played({ workers });
  await lts.client.limits.setGroup({ node_group: group, key_max_running: 2 });
  await lts.client.submit(job);
  await gate.releaseAll(addresses.length, 2);
  const run = await ended(lts);
  expect(JSON.parse(run.message)).toEqual(addresses.map((to) => [to, to.length]));
  expect(gate.entered.toSorted()).toEqual(addresses.toSorted());
  expect(gate.mostAtOnce).toBe(2);
  expect(await warningsOf(lts, run)).toEqual([]);
});

it('max_parallel starts a part whenever another ends, and the run counts those that wait', async () => {
  const gate = new Turnstile();
  const rows = Array.from({ length: 10 }, (_, at): NamedPart => ({ name: `row-${at}`, type: 'row' }));
  const month: Runner = async ({ runParts }) => (await runParts('rows', rows, { max_parallel: 3 })).failed;
  const row: Runner = async ({ job: { taskId } }) => {
    await gate.pass(taskId);
    if (taskId === 'row-3') throw new Error('no');
  };
  const lts = await played({ workers: { office: { month, row } } });
  await lts.client.submit(job);
  for (const entered of [3, 4]) {
    await eventually(() => gate.entered.length === entered);
    gate.releaseOne();
  }
  await eventually(() => gate.entered.length === 5);
  expect((await lts.client.get(task)).parts).toEqual({ total: 10, succeeded: 1, failed: 1, has_more: false });
  await gate.releaseAll(8, 3);
  expect(await ended(lts)).toMatchObject({ message: '1', parts: { total: 10, succeeded: 9, failed: 1 } });
  expect(gate.mostAtOnce).toBe(3);
});

it('the count says that a generator has more parts, and a cancel closes the generator', async () => {
  const gate = new Turnstile();
  let isClosed = false;
  function* rows(): Generator<NamedPart> {
    try {
      for (let at = 0; ; at++) yield { name: `row-${at}`, type: 'row' };
    } finally {
      isClosed = true;
    }
  }
  const month: Runner = ({ runParts }) => runParts('rows', rows(), { max_parallel: 1 });
  const lts = await played({ workers: { office: { month, row: () => gate.pass('row') } } });
  await lts.client.submit(job);
  await eventually(() => gate.count === 1);
  expect((await lts.client.get(task)).parts).toEqual({ total: 1, succeeded: 0, failed: 0, has_more: true });
  await lts.client.cancel(task);
  await eventually(() => isClosed);
  gate.releaseOne();
  await ended(lts);
  expect(gate.entered).toEqual(['row']);
});

it('the other branches of a durable run go on while max_parallel holds parts back', async () => {
  const gate = new Turnstile();
  const effects: string[] = [];
  const month = durable(async ({ runParts, step }) => {
    const rows = ['a', 'b', 'c'].map((name) => ({ name, type: 'row' }));
    const other = step('first', () => 1).then(() => step('second', () => void effects.push('second')));
    const [{ failed }] = await Promise.all([runParts('rows', rows, { max_parallel: 1 }), other]);
    return failed;
  });
  const lts = await played({ workers: { office: { month, row: ({ job: { taskId } }) => gate.pass(taskId) } } });
  await lts.client.submit(job);
  await eventually(() => effects.length === 1);
  await gate.releaseAll(3, 1);
  expect((await ended(lts)).message).toBe('0');
  expect(gate.entered).toEqual(['a', 'b', 'c']);
});

it('a run with a key does not wait for itself, even through another group', async () => {
  const effects: string[] = [];
  const leaf = jobType({ type: 'leaf', node_group: 'office', limit_key: 'acme' });
  const middle = jobType({ type: 'middle', node_group: 'mail' });
  const month: Runner = async ({ runParts }) =>
    failUnlessDone(await runParts('all', [leaf.part('near', 'near'), middle.part('middle', 1)]));
  const lts = await played({
    workers: {
      office: { month, ...leaf.runner((text) => void effects.push(String(text))) },
      mail: middle.runner(async (_, { runParts }) => failUnlessDone(await runParts('back', [leaf.part('far', 'far')]))),
    },
  });
  await lts.client.limits.setGroup({ node_group: 'office', key_max_running: 1 });
  await lts.client.submit({ ...job, limit_key: 'acme' });
  const run = await ended(lts);
  expect([run.state, effects.toSorted()]).toEqual(['INSTANCE_STATE_SUCCEEDED', ['far', 'near']]);
  expect(await warningsOf(lts, run)).toEqual([]);
});

it('parts queue behind the jobs of their group', async () => {
  const effects: string[] = [];
  const gate = new Turnstile();
  const row = jobType({ type: 'row', node_group: 'office' });
  const runners = row.runner(async (name) => (name === 'a' ? gate.pass('a') : void effects.push(String(name))));
  const month: Runner = ({ runParts }) =>
    runParts('rows', [row.part('a', 'a'), row.part('b', 'b')]).then(failUnlessDone);
  const lts = await played({ workers: [{ nodeGroup: 'office', workThreads: 1, runners: { month, ...runners } }] });
  await lts.client.submit(job);
  await eventually(() => gate.count === 1);
  await lts.client.submit(row.job('job'));
  gate.releaseOne();
  await ended(lts);
  expect(effects).toEqual(['job', 'b']);
});

it('two parts whose own parts have ids with one prefix each run their part 1', async () => {
  const runId = newId();
  const byPrefix = new Map<string, string>();
  let tenants: string[] = [];
  for (let at = 0; tenants.length === 0; at++) {
    const prefix = partPrefixOf(partIdOf(runId, `tenant-${at}`));
    const other = byPrefix.get(prefix);
    if (other) tenants = [other, `tenant-${at}`];
    byPrefix.set(prefix, `tenant-${at}`);
  }
  const effects: string[] = [];
  const parts = tenants.map((name): JobPart => ({ name, type: 'tenant', as_job: true }));
  const runners: Record<string, Runner> = {
    month: ({ runParts }) => runParts('tenants', parts).then(failUnlessDone),
    tenant: ({ runParts, job: { taskId } }) =>
      runParts('pages', [{ name: '1', type: 'page', payload: taskId }]).then(failUnlessDone),
    page: ({ job: page }) => void effects.push(page.text()),
  };
  const lts = await played({ workers: { office: runners } });
  await lts.client.submit({ ...job, instance_id: runId });
  expect((await ended(lts)).state).toBe('INSTANCE_STATE_SUCCEEDED');
  expect(effects.toSorted()).toEqual(tenants.toSorted());
  const counts = await Promise.all(tenants.map((name) => lts.client.get(partIdOf(runId, name))));
  expect(counts.map(({ parts: own }) => own?.total)).toEqual([1, 1]);
});

const workflow = { steps: [{ name: 'only', job: { type: 'row' } }] };

it.each<[string, Runner]>([
  ['max_parallel is 0', ({ runParts }) => runParts('a', [], { max_parallel: 0 })],
  ['give it to runParts', ({ addParts }) => addParts(partsOf('office'))],
  ['as_job: true', ({ runParts }) => runParts('a', [{ name: 'x', workflow } as NamedPart])],
  ['give the time', ({ runParts }) => runParts('a', [{ name: 'x', as_job: true, trigger_time: Date.now() }])],
])('a wrong use fails with its cause: %s', async (text, month) => {
  const lts = await played({ workers: { office: { month } } });
  await lts.client.submit(job);
  expect((await ended(lts)).message).toContain(text);
});

it('a part with as_job can be a workflow', async () => {
  const month: Runner = async ({ runParts }) => {
    for await (const { result } of (await runParts('a', [{ name: 'x', as_job: true, workflow }])).results())
      return result;
    return 'no part';
  };
  const lts = await played({ workers: { office: { month, row: () => 'done' } } });
  expect((await lts.client.run(job)).message).toBe('done');
});

it('runOnce shows a part in another group as its job, and the result of a failed part has its error', async () => {
  const mail = mailIn('mail');
  const month: Runner = async ({ runParts }) => {
    const { results } = await runParts('mails', partsOf('mail').slice(0, 2), { max_parallel: 1 });
    for await (const part of results()) mail.result(part);
  };
  const { message, parts } = await runOnce({ month }, job, { partResults: [{ cost: 1 }, new Error('bounced')] });
  expect(message).toContain('part 北京 (1) has no result, because it has failed: bounced');
  expect(parts.map((part) => [part.nodeGroup, part.type, part.json<{ to: string }>().to])).toEqual(
    addresses.slice(0, 2).map((to) => ['mail', 'mail', to]),
  );
});

it('names the part whose payload does not fit', () => {
  const row = jobType({ type: 'row', node_group: 'import', payload: z.object({ mail: z.email() }) });
  expect(() => row.part('line 731', { mail: 'zoë' })).toThrow(/^part line 731: .*mail/);
});
