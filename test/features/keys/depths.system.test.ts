// System parts: postgres.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import type { JobPart, Runner } from '../../../services/task-tracker/index.ts';
import { type Host, minuteMs, Stage } from '../../harness/played/stage.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';

/** A job as its runner reads it. With `parts` it waits for them, and otherwise it works for a minute. */
interface Plan {
  name: string;
  key?: string;
  group?: string;
  parts?: Plan[];
  /** Whether it fails until the shop is repaired. */
  isBroken?: boolean;
  /** Whether it rests its key for ten minutes before it works. */
  rests?: boolean;
}

const leaves = (count: number, key: string, more: Partial<Plan> = {}): Plan[] =>
  Array.from({ length: count }, (_, i) => ({ name: `${key}-${i}`, key, ...more }));

let shops = 0;

/** Two groups, `home` and `away`, whose workers record what they do. */
class Shop {
  /** Names of the jobs that have begun to work, in order. */
  readonly began: string[] = [];
  /** Maximum number of jobs that have worked at once, by key. */
  readonly maxAtOnce: Record<string, number> = {};
  isRepaired = false;
  readonly #stage: Stage;
  readonly #prefix = `shop${shops++}-`;
  readonly #working = new Set<Plan>();

  private constructor(stage: Stage) {
    this.#stage = stage;
  }

  static async open(stage: Stage, limits: object): Promise<Shop> {
    const shop = new Shop(stage);
    for (const group of ['home', 'away'].map((name) => shop.group(name))) {
      await stage.during(stage.client.limits.setGroup({ node_group: group, ...limits }));
      await stage.startWorker(group, (host) => ({ runners: shop.#runner(host) }));
    }
    return shop;
  }

  group(name = 'home'): string {
    return this.#prefix + name;
  }

  job(plan: Plan): { node_group: string; limit_key: string; payload: string } {
    return { node_group: this.group(plan.group), limit_key: plan.key ?? '', payload: JSON.stringify(plan) };
  }

  async submit(...plans: Plan[]): Promise<void> {
    await this.call(this.#stage.client.submitMany(plans.map((plan) => ({ task_id: plan.name, ...this.job(plan) }))));
  }

  setKey(key: string, change: object): Promise<unknown> {
    return this.call(this.#stage.client.limits.setKey({ node_group: this.group(), limit_key: key, ...change }));
  }

  async call<T>(call: Promise<T>): Promise<T> {
    const result = await this.#stage.during(call);
    await this.#stage.settle();
    return result;
  }

  async stateOf(task: string, group?: string): Promise<string> {
    const { state } = await this.call(this.#stage.client.get({ node_group: this.group(group), task_id: task }));
    return state.replace('INSTANCE_STATE_', '');
  }

  /** Explains a waiting part of a run. */
  async explainPart(task: string): Promise<string> {
    const { client } = this.#stage;
    const node_group = this.group();
    const run = await this.call(client.get({ node_group, task_id: task }));
    const { instances } = await this.call(client.list({ node_group, parent: run.instance_id, states: ['WAITING'] }));
    const { causes } = await this.call(client.explain({ node_group, instance_id: instances[0]?.instance_id ?? '' }));
    return causes.map(({ message }) => message).join();
  }

  #runner(host: Host): Runner {
    return async ({ job, runParts, restKey }) => {
      const plan = job.json<Plan>();
      if (plan.parts) {
        const parts = plan.parts.map((part): JobPart => ({ name: part.name, as_job: true, ...this.job(part) }));
        await runParts('all', parts);
        return;
      }
      if (plan.isBroken && !this.isRepaired) throw new Error('broken');
      if (plan.rests) await restKey('10m');
      this.began.push(plan.name);
      const atOnce = [...this.#working.add(plan)].filter(({ key }) => key === plan.key).length;
      this.maxAtOnce[plan.key ?? ''] = Math.max(this.maxAtOnce[plan.key ?? ''] ?? 0, atOnce);
      await host.spend(minuteMs);
      this.#working.delete(plan);
    };
  }
}

describe.each(['SQLite', 'PostgreSQL'])('keys under keys on %s', (store) => {
  let postgres: Postgres | undefined;
  let stage: Stage;
  beforeAll(async () => {
    postgres = store === 'PostgreSQL' ? await startPostgres() : undefined;
    stage = await Stage.start(postgres?.url);
  });
  afterAll(async () => {
    await stage.close();
    await postgres?.stop();
  });

  it.each(['home', 'away'])("limits each tenant's parts in the group %s", async (group) => {
    const shop = await Shop.open(stage, { key_max_running: 2 });
    await shop.call(stage.client.limits.setKey({ node_group: shop.group(group), limit_key: 'pro', max_running: 3 }));
    const document = (name: string, key: string): Plan => ({ name, key, parts: leaves(3, key, { group }) });
    await shop.submit(document('f1', 'free'), document('f2', 'free'), document('p1', 'pro'), document('p2', 'pro'));
    await stage.advance(4 * minuteMs);
    expect([shop.maxAtOnce, shop.began.length]).toEqual([{ free: 2, pro: 3 }, 12]);
  });

  it("does not put a second tenant behind the first one's 120 parts", async () => {
    const shop = await Shop.open(stage, { max_running: 6, key_max_running: 2 });
    await shop.submit({ name: 'book', key: 'free', parts: leaves(120, 'free') });
    await shop.submit({ name: 'page', key: 'pro', parts: leaves(1, 'pro') });
    expect(shop.began).toEqual(['free-0', 'free-1', 'pro-0']);
    const { keys } = await shop.call(stage.client.limits.listKeys({ node_group: shop.group() }));
    expect(keys).toMatchObject([
      { limit_key: 'free', running: 3, held: 118 },
      { limit_key: 'pro', running: 2, held: 0 },
    ]);
    expect(await shop.explainPart('book')).toMatch(/^key free at depth 1 has 2 of 2 running.* free --max-running N"$/);
    await shop.call(stage.client.cancel({ node_group: shop.group(), task_id: 'book' }));
  });

  it('runs equal keys at all depths in order, also beyond the counted ones', async () => {
    const shop = await Shop.open(stage, { key_in_order: true });
    const nested = (depth: number): Plan => ({ name: 'run', key: 'k', parts: depth ? [nested(depth - 1)] : [] });
    await shop.submit(
      { name: 'two', key: 'k', parts: [{ name: 'keyless', parts: [{ name: 'in', key: 'k', parts: leaves(3, 'k') }] }] },
      nested(10),
    );
    await stage.advance(4 * minuteMs);
    expect([shop.began, shop.maxAtOnce]).toEqual([['k-0', 'k-1', 'k-2'], { k: 1 }]);
    expect([await shop.stateOf('two'), await shop.stateOf('run')]).toEqual(['SUCCEEDED', 'SUCCEEDED']);
  });

  it.each(['home', 'away'])('transfers from A to B and from B to A, with B in the group %s', async (group) => {
    const shop = await Shop.open(stage, { key_max_running: 1 });
    const [a, b] = [{ key: 'A' }, { key: 'B', group }];
    await shop.submit(
      { name: 'there', ...a, parts: [{ name: 'credit', ...b, parts: [{ name: 'fee A', ...a }] }] },
      { name: 'back', ...b, parts: [{ name: 'credit', ...a, parts: [{ name: 'fee B', ...b }] }] },
    );
    await stage.advance(2 * minuteMs);
    expect(shop.began.toSorted()).toEqual(['fee A', 'fee B']);
    expect([await shop.stateOf('there'), await shop.stateOf('back', group)]).toEqual(['SUCCEEDED', 'SUCCEEDED']);
  });

  it.each(['home', 'away'])('limits the steps of a workflow with a key in the group %s', async (group) => {
    const shop = await Shop.open(stage, { key_max_running: 1 });
    const plans = [...leaves(2, 'k', { group }), ...leaves(2, 'bank', { group })];
    const workflow: JobInput['workflow'] = { steps: plans.map((plan) => ({ name: plan.name, job: shop.job(plan) })) };
    await shop.call(stage.client.submit({ task_id: 'flow', node_group: shop.group(), limit_key: 'k', workflow }));
    await stage.advance(3 * minuteMs);
    expect([shop.maxAtOnce, await shop.stateOf('flow')]).toEqual([{ k: 1, bank: 1 }, 'SUCCEEDED']);
  });

  it('limits the parts of a rerun', async () => {
    const shop = await Shop.open(stage, { key_max_running: 1 });
    await shop.submit({ name: 'run', key: 'k', parts: leaves(3, 'k', { isBroken: true }) });
    expect(await shop.stateOf('run')).toBe('FAILED');
    const run = await shop.call(stage.client.get({ node_group: shop.group(), task_id: 'run' }));
    shop.isRepaired = true;
    await shop.call(stage.client.retry({ node_group: shop.group(), instance_id: run.instance_id }));
    await stage.advance(4 * minuteMs);
    expect([shop.began.length, shop.maxAtOnce, await shop.stateOf('run')]).toEqual([3, { k: 1 }, 'SUCCEEDED']);
  });

  it('holds parts by the pause of their own key, and not by that of their run', async () => {
    const shop = await Shop.open(stage, { key_max_running: 1 });
    await shop.setKey('bank', { paused: true });
    await shop.submit({ name: 'run', key: 'acme', parts: leaves(2, 'bank') });
    await stage.advance(2 * minuteMs);
    expect(shop.began).toEqual([]);
    expect(await shop.explainPart('run')).toBe(
      `key bank is paused; "lts key resume ${shop.group()} bank" lets it start jobs again`,
    );
    await shop.setKey('acme', { paused: true });
    await shop.setKey('bank', { paused: false });
    await stage.advance(3 * minuteMs);
    expect([shop.began, await shop.stateOf('run')]).toEqual([['bank-0', 'bank-1'], 'SUCCEEDED']);
  });

  it('lets a part rest its key at all depths', async () => {
    const shop = await Shop.open(stage, { key_max_running: 1 });
    await shop.submit({
      name: 'run',
      key: 'acme',
      parts: [{ name: '429', key: 'api', rests: true }, ...leaves(1, 'api')],
    });
    await shop.submit({ name: 'job', key: 'api' });
    await stage.advance(9 * minuteMs);
    expect(shop.began).toEqual(['429']);
    await stage.advance(3 * minuteMs);
    expect(shop.began.toSorted()).toEqual(['429', 'api-0', 'job']);
  });
});
