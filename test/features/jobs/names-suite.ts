/** Sends the table of real names through every field that takes a name. Each store runs it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import type { Instance, JobClient, JobFilter, JobInput } from '../../../services/job-client/index.ts';
import { durable, Outcome, type Runner } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { realNames, realStepNames } from '../../kit/real-names.ts';

const partNames = [...realNames, ' with spaces '];
const printTask = 'process.stdout.write(process.env.JOB_TASK_ID)';

let effects: string[] = [];
let broken = new Set<string>();

const record: Runner = ({ job }) => {
  if (broken.has(job.taskId)) return Outcome.failed('broken');
  effects.push(job.taskId);
  return job.taskId;
};

async function namesAndResults(results: AsyncIterable<{ name: string; result: string }>): Promise<string[][]> {
  const all: string[][] = [];
  for await (const { name, result } of results) all.push([name, result]);
  return all;
}

const runners: Record<string, Runner> = {
  default: record,
  batch: async ({ runParts }) => {
    const { failed, results } = await runParts(
      'parts',
      partNames.map((name) => ({ name })),
    );
    return failed > 0 ? Outcome.failed('parts have failed') : namesAndResults(results());
  },
  added: async ({ addParts, runParts }) => {
    const parts = partNames.map((name) => ({ name }));
    await addParts(parts);
    return namesAndResults((await runParts('added', parts)).results());
  },
  steps: durable(async ({ step, runParts, sleep }) => {
    const results: string[] = [];
    for (const name of realNames) results.push(await step(name, () => (effects.push(name), name)));
    for (const [at, name] of [...realNames, 'Report'].entries()) await runParts(name, [{ name: `part ${at}` }]);
    await sleep('replay', 1);
    return results;
  }),
  signalled: durable(({ job, waitFor }) => waitFor('wait', [job.text()])),
  inbox: durable(async ({ receive }) => {
    const received: string[][] = [];
    for (const name of realNames) {
      const message = await receive(name, name);
      received.push([message.name, message.value]);
    }
    return received;
  }),
};

/** @param settingsOf returns the settings that choose the store */
export function describeNames(settingsOf: () => Record<string, unknown>): void {
  const folder = mkdtempSync(join(tmpdir(), 'lts-names-'));
  let scheduler: Scheduler;
  let client: JobClient;

  async function start(): Promise<void> {
    const workers = [{ nodeGroup: 'g', runners, allow: { programs: [process.execPath] } }];
    scheduler = await Scheduler.start({ dataDir: folder, settings: settingsOf(), workers, log: false });
    client = scheduler.client;
  }

  async function restart(): Promise<void> {
    await scheduler.drain();
    await start();
  }

  /** Reads small pages, so that page tokens have names in them. */
  async function listed(filter: JobFilter): Promise<Instance[]> {
    const all: Instance[] = [];
    let token = '';
    do {
      const page = await client.list({ ...filter, page_size: 3, page_token: token });
      all.push(...page.instances);
      token = page.next_page_token;
    } while (token !== '');
    return all;
  }

  const taskIdsOf = (rows: { job: { task_id: string } | null }[]): string[] =>
    rows.map(({ job }) => job?.task_id ?? '');
  const resultOf = async (job: Omit<JobInput, 'node_group'>): Promise<unknown> =>
    JSON.parse((await client.run({ ...job, node_group: 'g' })).message);

  beforeAll(start);
  beforeEach(() => {
    effects = [];
    broken = new Set();
  });
  afterAll(async () => {
    await scheduler.drain();
    rmSync(folder, { recursive: true, force: true });
  });

  it('a task id reaches its runner and its script as it was given', async () => {
    await Promise.all(realNames.map((task_id) => client.run({ task_id, node_group: 'g' })));
    expect(effects.toSorted()).toEqual(realNames.toSorted());
    const script = { program: process.execPath, arguments: ['-e', printTask] };
    for (const task_id of realNames.filter((name) => /["'$`長]/.test(name)))
      expect((await client.run({ task_id, node_group: 'g', script })).message).toBe(task_id);
  });

  it('a task id makes duplicates, and finds and cancels only its own job', async () => {
    const node_group = 'waiting';
    const jobs = realNames.map((task_id) => ({ task_id, node_group, delay: '1h' }));
    const submitted = await client.submitMany(jobs);
    expect(new Set(submitted.map(({ outcome }) => outcome))).toEqual(new Set(['SUBMIT_OUTCOME_ACCEPTED']));
    await restart();
    expect(taskIdsOf(await listed({ node_group })).toSorted()).toEqual(realNames.toSorted());
    for (const [at, task_id] of realNames.entries()) {
      const id = submitted[at]?.instance_id;
      expect(await client.submit({ task_id, node_group })).toMatchObject({ existing_instance_id: id });
      expect(await client.get({ task_id, node_group })).toMatchObject({ instance_id: id, job: { task_id } });
      expect(taskIdsOf(await listed({ task_id, node_group }))).toEqual([task_id]);
      expect(taskIdsOf(await listed({ text: task_id, node_group }))).toContain(task_id);
      expect((await client.cancel({ task_id, node_group })).instance_ids).toEqual([id]);
    }
  });

  it('a task id names a schedule and its runs', async () => {
    const job = { node_group: 'g', cron_expression: '0 0 1 1 *' };
    await client.apply({ owner: 'names', revision: 1, jobs: realNames.map((task_id) => ({ ...job, task_id })) });
    await restart();
    const names: string[] = [];
    let token = '';
    do {
      const page = await client.schedules.list({ node_group: 'g', page_size: 2, page_token: token });
      names.push(...taskIdsOf(page.schedules));
      token = page.next_page_token;
    } while (token !== '');
    expect(names.toSorted()).toEqual(realNames.toSorted());
    for (const task_id of realNames) {
      const name = { task_id, node_group: 'g' };
      const { instance_id: id } = await client.schedules.trigger(name);
      expect(await client.wait(id)).toMatchObject({ message: task_id, job: { task_id } });
      expect((await client.get(name)).instance_id).toBe(id);
      await client.schedules.suspend(name);
      const updated = await client.schedules.update({ ...name, title: 'Yearly' });
      expect(updated).toMatchObject({ state: 'SCHEDULE_STATE_SUSPENDED', job: { task_id, title: 'Yearly' } });
      await client.schedules.delete(name);
    }
    expect(effects).toEqual(realNames);
    expect((await client.schedules.list({ node_group: 'g' })).schedules).toEqual([]);
  });

  it('a task id that looks like the key of a part is a task of its own', async () => {
    const { instance_id: id } = await client.run({ task_id: 'with parts', node_group: 'g', type: 'batch' });
    for (const task_id of [`%${id}`, `$%${id}#m12`]) {
      await client.run({ task_id, node_group: 'g' });
      expect(taskIdsOf(await listed({ task_id, node_group: 'g', with_parts: true }))).toEqual([task_id]);
    }
    expect(await listed({ parent: id, node_group: 'g' })).toHaveLength(partNames.length);
  });

  it.each(['batch', 'added'])('each part of a run runs once, and has its own result: %s', async (type) => {
    expect(await resultOf({ task_id: type, type })).toEqual(partNames.map((name) => [name, name]));
    expect(effects.toSorted()).toEqual(partNames.toSorted());
  });

  it('a retry runs only the failed parts, and a part can be retried alone', async () => {
    const alone = [' with spaces ', realNames.at(-1) as string];
    broken = new Set(['012', '#4711', ...alone]);
    const { instance_id: id } = await client.submit({ task_id: 'retried', node_group: 'g', type: 'batch' });
    await expect(client.wait(id)).rejects.toThrow('parts have failed');
    const failed = await listed({ parent: id, node_group: 'g', states: ['FAILED'] });
    effects = [];
    broken = new Set();
    const retry = async (instance_id: string): Promise<Instance> => {
      const { jobs } = await client.retry({ instance_id, only_failed: instance_id === id });
      return client.wait(jobs[0]?.new_instance_id ?? '');
    };
    for (const name of alone) await retry(failed.find(({ job }) => job?.task_id === name)?.instance_id ?? '');
    await retry(id);
    expect(effects.toSorted()).toEqual(['012', '#4711', ...alone.map((name) => `${id}/${name}`)].toSorted());
  });

  it('each durable step and batch runs once, also across a replay', async () => {
    expect(await resultOf({ task_id: 'steps', type: 'steps' })).toEqual(realNames);
    expect(effects).toEqual([...realNames, ...[...realNames, 'Report'].map((_, at) => `part ${at}`)]);
  });

  it('a signal ends the wait for its name', async () => {
    const wakes = realNames.map(async (name, at) => {
      const runs = await client.submitMany([
        { task_id: `runner ${at}`, node_group: 'g', type: 'signalled', payload: name },
        { task_id: `wait ${at}`, node_group: 'g', wait: { signal: name } },
      ]);
      for (const run of runs) await client.signal(run, name, 'go');
      return Promise.all(runs.map(async (run) => (await client.wait(run)).message));
    });
    expect(await Promise.all(wakes)).toEqual(realNames.map((name) => [JSON.stringify({ name, value: 'go' }), 'go']));
  });

  it('a message reaches the receive for its name', async () => {
    const run = await client.submit({ task_id: '收件箱 #1', node_group: 'g', type: 'inbox' });
    for (const [at, name] of [...realNames.entries()].toReversed())
      await client.messages.send({ task_id: '收件箱 #1', node_group: 'g' }, name, String(at), { id: 'same id' });
    expect(JSON.parse((await client.wait(run)).message)).toEqual(realNames.map((name, at) => [name, String(at)]));
  });

  it('steps of a workflow have names in any script', async () => {
    const steps = realStepNames.map((name, at) => ({ name, job: {}, after: realStepNames.slice(0, at) }));
    broken = new Set(['1']);
    const { instance_id } = await client.submit({ task_id: '日结', node_group: 'g', workflow: { steps } });
    await eventually(async () => (await client.get({ instance_id })).state === 'INSTANCE_STATE_FAILED');
    broken = new Set();
    const { jobs } = await client.retry({ instance_id, only_failed: true });
    await client.wait(jobs[0]?.new_instance_id ?? '');
    expect(effects).toEqual(realStepNames);
  });
}
