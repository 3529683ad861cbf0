// System parts: postgres.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { durable, type RunnerContext, type Runners } from '../../../services/task-tracker/index.ts';
import { type Cancellation, type Failure, jobType } from '../../../services/task-tracker/job-type.ts';
import { type Host, type PlayedWorker, Stage } from '../../harness/played/stage.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { storesFor } from '../../kit/sized.ts';

/** `does` says how the run goes on after it has made its machine. */
interface Order {
  name: string;
  does: 'sleep' | 'hold' | 'fail' | 'end' | 'part' | 'large' | 'linger' | 'rent';
  /** The order of a part that it runs first, and the group of that part. */
  child?: Order & { group?: string };
}

const createdAt = new Date('2090-05-06T07:08:09Z');

function aborted({ signal }: Pick<RunnerContext, 'signal'>): Promise<void> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve()));
}

/** An application in a group of its own, whose runs make a machine that its handlers delete in one second. */
class Cloud {
  static #count = 0;
  readonly group = `cloud-${Cloud.#count++}`;
  readonly effects: string[] = [];
  readonly ends: (Failure | Cancellation)[] = [];
  readonly vm;
  readonly #stage: Stage;
  #refusals = 0;

  constructor(stage: Stage, rules: { max_retry_times?: number; on_worker_loss?: 'FAIL' } = {}) {
    this.#stage = stage;
    this.vm = jobType<Order>({ type: 'vm', node_group: this.group, ...rules });
  }

  /** Lets the next call of a handler throw. */
  refuseOnce(): void {
    this.#refusals++;
  }

  start(options: { undoes?: boolean; workThreads?: number } = {}): Promise<PlayedWorker> {
    const { undoes, workThreads = 10 } = options;
    return this.#stage.startWorker(this.group, (host) => ({ workThreads, runners: this.#runners(host, undoes) }));
  }

  async submit(name: string, does: Order['does'], options: Parameters<Cloud['vm']['job']>[1] = {}): Promise<string> {
    const job = this.vm.job({ name, does }, { task_id: 'tenant', ...options });
    const { instance_id: id } = await this.#stage.during(this.#stage.client.submit(job));
    await this.#stage.settle();
    return id;
  }

  /** Submits a run of a type without handlers, which only runs a part. */
  async submitParent(child: Order['child']): Promise<string> {
    const job = { node_group: this.group, task_id: 'tenant', type: 'parent', payload: JSON.stringify(child) };
    const { instance_id: id } = await this.#stage.during(this.#stage.client.submit(job));
    await this.#stage.settle();
    return id;
  }

  async cancel(id: string, options: { skip_handlers?: boolean } = {}): Promise<void> {
    await this.#stage.during(this.#stage.client.cancel({ instance_id: id, ...options }));
    await this.#stage.settle();
  }

  #runners(host: Host, undoes: boolean | undefined): Runners {
    const handler =
      (kind: string) =>
      async ({ name }: Order, end: Failure | Cancellation) => {
        if (this.#refusals > 0 && this.#refusals--) throw new Error('the cloud is away');
        this.ends.push(end);
        if (await host.spend(1_000)) this.effects.push(`${kind} ${name}`);
      };
    const partOf = ({ group = this.group, ...order }: NonNullable<Order['child']>) =>
      this.vm.part(order.name, order, { node_group: group });
    return {
      parent: durable(({ job, runPart }) => runPart(partOf(job.json() as Order))),
      ...this.vm.runner(
        durable(async ({ name, does, child }: Order, context) => {
          const { step, sleep, runParts } = context;
          await step('create', () => (this.effects.push(`create ${name}`), { id: `vm-${name}`, createdAt }));
          await step('flaky', () => Promise.reject(new Error('no disk')), { max_retry_times: 0 }).catch(
            () => undefined,
          );
          await sleep('boot', 0);
          if (does === 'rent')
            await step('disk', ({ signal }) => aborted({ signal }).then(() => (context.markDone(), 'disk-1')));
          if (child) await context.runPart(partOf(child));
          if (does === 'linger') await host.spend(5_000).then(() => context.signal.throwIfAborted());
          if (does === 'large')
            for (const size of [3, 4, 5]) await step(`dump-${size}`, () => 'x'.repeat(size * 100_000));
          if (does === 'sleep' || does === 'large') await sleep('trial', '30d');
          if (does === 'hold') await aborted(context).then(() => context.signal.throwIfAborted());
          if (does === 'part') await runParts('copies', [{ name: 'copy', type: 'copy' }]);
          if (does === 'fail') throw new Error('no quota');
        }),
      ),
      ...this.vm.onCancel(handler('cancelled')),
      ...this.vm.onFailure(handler('failed'), { undoes }),
      copy: async () => {
        if (await host.spend(5_000)) this.effects.push('copy stopped');
      },
      report: () => void this.effects.push('report'),
    };
  }
}

describe.each(storesFor('postgres'))('announced handlers on %s', (store) => {
  let postgres: Postgres | undefined;
  let stage: Stage;
  beforeAll(async () => {
    postgres = store === 'postgres' ? await startPostgres() : undefined;
    stage = await Stage.start(postgres?.url);
  });
  afterAll(async () => {
    await stage.close();
    await postgres?.stop();
  });
  const get = (id: string) => stage.during(stage.client.get(id));
  const retry = async (id: string, options: object = {}) =>
    (await stage.during(stage.client.retry({ instance_id: id, ...options }))).jobs[0];

  it('a cancel handler gets the payload and the succeeded steps, and the next run waits for its retries', async () => {
    const cloud = new Cloud(stage, { max_retry_times: 0 });
    await cloud.start({ workThreads: 1 });
    const first = await cloud.submit('a', 'hold');
    const next = await cloud.submit('b', 'end', { priority: 7, limit_key: 'acme' });
    cloud.refuseOnce();
    await cloud.cancel(first);
    const { causes } = await stage.during(stage.client.explain(next));
    expect(causes).toMatchObject([{ message: expect.stringContaining(`cancel:${first}`) }]);
    await cloud.submit('other', 'end', { task_id: 'other' });
    await stage.advance(7_000);
    expect(cloud.effects).toEqual(['create a', 'create other', 'cancelled a', 'create b']);
    expect(cloud.ends).toMatchObject([{ instance_id: first, task_id: 'tenant', type: 'vm', state: 'CANCELLED' }]);
    expect(cloud.ends[0]?.steps).toEqual({ create: { id: 'vm-a', createdAt } });
    expect(await get(next)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', attempt: 1, job: { priority: 7 } });
  });

  it('a step that ends after the cancel is among the steps if it is marked done', async () => {
    const cloud = new Cloud(stage);
    await cloud.start();
    await cloud.cancel(await cloud.submit('a', 'rent'));
    await stage.advance(1_000);
    expect(cloud.ends).toMatchObject([{ state: 'CANCELLED', steps: { disk: 'disk-1' } }]);
  });

  it('a replaced run is cleaned up before its replacement, also in a full backlog, unless it had not begun', async () => {
    const cloud = new Cloud(stage);
    await cloud.start();
    await cloud.submit('never', 'end', { delay: '1h' });
    await cloud.submit('a', 'sleep', { replace_on_exist: true });
    await stage.during(stage.client.limits.setGroup({ node_group: cloud.group, backlog: 2 }));
    await Promise.all([
      cloud.submit('b', 'end', { replace_on_exist: true }),
      stage.client.limits.setGroup({ node_group: cloud.group, backlog: 1 }),
    ]);
    await stage.advance(1_000);
    expect(cloud.effects).toEqual(['create a', 'cancelled a', 'create b']);
    expect(cloud.ends).toMatchObject([{ state: 'REPLACED' }]);
  });

  it('waits for a part that ignores the cancel, across restarts of the tracker', async () => {
    const cloud = new Cloud(stage);
    await cloud.start();
    const id = await cloud.submit('a', 'part');
    await cloud.cancel(id);
    await cloud.submit('b', 'end');
    await stage.restartTracker();
    await stage.advance(5_000);
    await stage.restartTracker();
    await stage.advance(20_000);
    expect(cloud.effects).toEqual(['create a', 'copy stopped', 'cancelled a', 'create b']);
  });

  it('the next run of a schedule waits too', async () => {
    const cloud = new Cloud(stage);
    await cloud.start();
    await cloud.submit('a', 'hold', {
      repeat_interval: 10_000,
      repeat_count: 2,
      blocking_policy: { strategy: 'COVER_EARLY' },
    });
    await stage.advance(22_000);
    expect(cloud.effects).toEqual(['create a', 'cancelled a', 'create a']);
  });

  it('a cancel by id, by task or by a filter can skip the handler, also across a restart', async () => {
    const cloud = new Cloud(stage);
    await cloud.start();
    const byId = await cloud.submit('a', 'part', { task_id: 'a' });
    for (const name of ['b', 'c', 'd']) await cloud.submit(name, 'sleep', { task_id: name, limit_key: name });
    const skip = { node_group: cloud.group, skip_handlers: true };
    await cloud.cancel(byId, { skip_handlers: true });
    await stage.during(stage.client.cancel({ ...skip, task_id: 'b' }));
    await stage.during(stage.client.cancel({ ...skip, limit_key: 'c' }));
    await stage.during(stage.client.cancel({ node_group: cloud.group, limit_key: 'd' }));
    await stage.restartTracker();
    await stage.advance(10_000);
    expect(cloud.ends).toMatchObject([{ task_id: 'd' }]);
    expect((await get(byId)).state).toBe('INSTANCE_STATE_CANCELLED');
    expect(await retry(byId)).toMatchObject({ outcome: 'RETRY_OUTCOME_ACCEPTED' });
  });

  it('a retry that would keep undone steps needs force, and one from the start does not', async () => {
    const cloud = new Cloud(stage);
    await cloud.start({ undoes: true });
    const kept = await cloud.submit('a', 'sleep', { task_id: 'a' });
    const anew = await cloud.submit('b', 'sleep', { task_id: 'b' });
    const failed = await cloud.submit('c', 'fail', { task_id: 'c' });
    for (const id of [kept, anew]) await cloud.cancel(id);
    await expect(retry(kept, { nothing_undone: true })).rejects.toThrow(/cancel handler vm.cancelled may have undone/);
    await expect(retry(failed, { nothing_undone: true })).rejects.toThrow(
      /failure handler vm.failed .* may have undone/,
    );
    expect(await retry(kept, { force: true })).toMatchObject({ outcome: 'RETRY_OUTCOME_ACCEPTED' });
    expect(await retry(anew, { from_start: true })).toMatchObject({ outcome: 'RETRY_OUTCOME_ACCEPTED' });
    await stage.advance(1_000);
    expect(cloud.effects.filter((each) => / [ab]$/.test(each)).slice(2)).toEqual([
      'cancelled a',
      'cancelled b',
      'create b',
    ]);
  });

  it('a failure handler runs after its worker has died, without an entry', async () => {
    const cloud = new Cloud(stage, { on_worker_loss: 'FAIL' });
    const worker = await cloud.start();
    await cloud.submit('a', 'hold');
    await stage.kill(worker);
    await stage.restartTracker();
    await cloud.start();
    await stage.advance(1_000);
    expect(cloud.effects).toEqual(['create a', 'failed a']);
    expect(cloud.ends).toMatchObject([{ state: 'LOST', steps: { create: { id: 'vm-a' } } }]);
  });

  it('a failure handler that is declared both ways runs once, and goes before one for all types', async () => {
    const cloud = new Cloud(stage);
    await cloud.start();
    const all = { node_group: cloud.group, type: '*', handler_type: 'report' };
    for (const [at, handler] of [cloud.vm.failureHandler, all].entries()) {
      const definitions = { owner: cloud.group, revision: at + 1, jobs: [], failure_handlers: [handler] };
      await stage.during(stage.client.apply(definitions));
      await cloud.submit(String(at), 'fail');
      await stage.advance(5_000);
    }
    expect(cloud.effects).toEqual(['create 0', 'failed 0', 'create 1', 'failed 1']);
  });

  it('a part gets the handlers of its type once, at any depth and in another group, unless the cancel skips them', async () => {
    const [cloud, other] = [new Cloud(stage), new Cloud(stage)];
    for (const each of [cloud, other]) await each.start();
    const far = { name: 'far', does: 'sleep', group: other.group } as const;
    const cancelled = await cloud.submitParent({ name: 'near', does: 'end', child: far });
    await stage.advance(2_000);
    await cloud.cancel(cancelled);
    await stage.restartTracker();
    await stage.advance(15_000);
    const skipped = await cloud.submitParent({ name: 'kept', does: 'end', child: far });
    await stage.advance(2_000);
    await cloud.cancel(skipped, { skip_handlers: true });
    const failed = await cloud.submitParent({ name: 'broken', does: 'fail' });
    await stage.advance(5_000);
    expect(cloud.effects).toEqual(['create near', 'cancelled near', 'create kept', 'create broken', 'failed broken']);
    expect(other.effects).toEqual(['create far', 'cancelled far', 'create far']);
    expect(cloud.ends).toMatchObject([{ steps: { create: { id: 'vm-near' } } }, { task_id: 'broken' }]);

    await expect(retry(cancelled, { nothing_undone: true })).rejects.toThrow(
      /part near .* cancel handler vm.cancelled/,
    );
    await expect(retry(failed)).rejects.toThrow(/part broken .* failure handler vm.failed/);
    expect(await retry(skipped)).toMatchObject({ outcome: 'RETRY_OUTCOME_ACCEPTED' });
    await stage.during(stage.client.erase({ instance_id: failed }));
    const handler = { node_group: cloud.group, task_id: `failure:${cloud.ends[1]?.instance_id}` };
    expect(await stage.during(stage.client.get(handler))).toMatchObject({ erased: true });
  });

  it.each(['sleep', 'linger'] as const)('the next run waits for the clean-up of a part that does %s', async (does) => {
    const cloud = new Cloud(stage);
    await cloud.start();
    await cloud.cancel(await cloud.submitParent({ name: 'a', does }));
    await cloud.submitParent({ name: 'b', does: 'end' });
    await stage.advance(8_000);
    expect(cloud.effects).toEqual(['create a', 'cancelled a', 'create b']);
  });

  it('the steps of a workflow get no handler, nor does a part whose type has an entry', async () => {
    const [cloud, other] = [new Cloud(stage), new Cloud(stage)];
    for (const each of [cloud, other]) await each.start();
    const steps = [cloud, other].map(({ group, vm }) => ({ name: group, job: vm.step({ name: 'a', does: 'fail' }) }));
    await stage.during(stage.client.submit({ node_group: cloud.group, task_id: 'flow', workflow: { steps } }));
    await stage.advance(5_000);
    await stage.during(
      stage.client.apply({ owner: cloud.group, revision: 1, jobs: [], failure_handlers: [cloud.vm.failureHandler] }),
    );
    await cloud.submitParent({ name: 'b', does: 'fail' });
    await stage.advance(5_000);
    expect([cloud.effects, other.effects]).toEqual([['create a', 'create b'], ['create a']]);
  });

  it('names the largest results if they do not fit, and is erased with its run', async () => {
    const cloud = new Cloud(stage);
    await cloud.start();
    const id = await cloud.submit('a', 'large');
    await cloud.cancel(id);
    await stage.advance(1_000);
    expect(Object.keys(cloud.ends[0]?.steps ?? {})).toEqual(['create', 'dump-3', 'dump-4']);
    expect(cloud.ends[0]).toMatchObject({ steps: { 'dump-4': 'x'.repeat(400_000) }, omitted_steps: ['dump-5'] });
    await stage.during(stage.client.erase({ instance_id: id }));
    const handler = await stage.during(stage.client.get({ node_group: cloud.group, task_id: `cancel:${id}` }));
    expect(handler.erased).toBe(true);
  });
});
