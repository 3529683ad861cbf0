/**
 * Operators repair a failed night in random ways, often two at once, while payments keep failing. None asks for a repeat,
 * so nothing may be paid twice. In the end, retries of the failed work must pay all.
 */
import { expect, it } from 'vitest';
import type { Instance } from '../../../services/job-client/index.ts';
import { sized } from '../../kit/sized.ts';
import { Random } from '../../simulation/random.ts';
import { type Payouts, task } from '../../harness/played/payouts.ts';
import {
  backfill,
  earlierWork,
  flow,
  type Job,
  night,
  onlyFailed,
  shards,
  trigger,
} from '../../harness/played/nightly-payouts.ts';

const inStep = (job: Job): Job => ({ workflow: { steps: [{ name: 's', job }] } });
const jobs: Job[] = [
  shards,
  flow(),
  { type: 'saving' },
  { type: 'batch' },
  { type: 'durable' },
  // A new run of an open period calls `before` again, unless the job is at-most-once.
  { type: 'hooked', sharding: { count: 1 }, on_worker_loss: 'FAIL' },
  { type: 'saving', sharding: { count: 1 } },
  inStep({ ...shards, node_group: 'far' }),
  inStep(shards),
  inStep(flow()),
  inStep({ type: 'saving', node_group: 'far' }),
];
const actions = ['retry', 'retry', 'part', 'part', 'filter', 'backfill', 'trigger', 'cancel'] as const;
const rounds = 6;

class Operators {
  readonly diary: string[] = [];
  readonly #bank: Payouts;
  readonly #random: Random;

  constructor(bank: Payouts, random: Random) {
    [this.#bank, this.#random] = [bank, random];
  }

  async play(): Promise<void> {
    const { broken, stage, paid } = this.#bank;
    for (let round = 0; round < rounds; round++) {
      broken.clear();
      for (const name of this.#pick([[], ['0'], ['1'], ['0', '1'], ['0', '1']]) ?? []) broken.add(name);
      const paused = this.#random.next() < 0.3;
      await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused }));
      await stage.settle();
      const runs = await this.#runs();
      this.diary.push(`broken: ${[...broken].join()}; paused: ${paused}; paid: ${paid.join()}`);
      const chosen = Array.from({ length: this.#pick([1, 2]) ?? 1 }, () => this.#pick(actions));
      await Promise.all(chosen.filter((each) => each !== 'trigger').map((each) => this.#act(runs, each)));
      // A trigger of a period that has had work asks for a repeat.
      if (chosen.includes('trigger') && (await earlierWork(this.#bank)).length === 0) await this.#act(runs, 'trigger');
      if (paused && this.#pick([true, false])) await this.#act(await this.#runs(), 'cancel');
      await stage.advance(1_000);
    }
  }

  /** Retries each failed run, and follows the advice for a step that has run alone. */
  async finish(): Promise<void> {
    const { stage } = this.#bank;
    this.#bank.repair();
    await stage.during(stage.client.limits.setGroup({ node_group: 'a', paused: false }));
    await stage.advance(1_000);
    for (const run of (await this.#runs()).filter((each) => isWhole(each) && hasFailed(each)))
      await this.#finishRun(run);
  }

  async #finishRun(run: Instance): Promise<void> {
    const said = await this.#retry(run);
    const aloneId = /separate retry.*lts job retry ([\w-]+)/.exec(said)?.[1];
    const alone = (await this.#runs()).find(({ instance_id: id }) => id === aloneId);
    if (alone) await this.#finishRun(alone).then(() => this.#retry(run));
    await this.#bank.stage.advance(1_000);
  }

  async #act(runs: readonly Instance[], action = this.#pick(actions)): Promise<unknown> {
    const bank = this.#bank;
    const { client } = bank.stage;
    if (action === 'backfill')
      return this.#note(
        action,
        backfill(bank).then(({ instance_ids: ids }) => ids.join()),
      );
    if (action === 'trigger') return this.#note(action, trigger(bank));
    if (action === 'filter')
      return this.#note(
        action,
        client.retry({ node_group: 'a', states: ['FAILED', 'CANCELLED'], ...onlyFailed }).then(newIds),
      );
    const isLive = (each: Instance): boolean => each.ended_at === 0;
    const run = this.#pick(
      runs.filter((each) => isWhole(each) === (action !== 'part')).filter(action === 'cancel' ? isLive : hasFailed),
    );
    if (run === undefined) return undefined;
    if (action !== 'cancel') return this.#retry(run);
    return this.#note(
      `cancel ${run.instance_id}`,
      client.cancel({ instance_id: run.instance_id, node_group: 'a' }).then(() => ''),
    );
  }

  #retry({ instance_id, job }: Instance): Promise<string> {
    const call = this.#bank.stage.client.retry({
      node_group: job?.node_group ?? '',
      instance_id,
      ...onlyFailed,
    });
    return this.#note(`retry ${job?.task_id} ${instance_id}`, call.then(newIds));
  }

  async #note(action: string, call: Promise<string>): Promise<string> {
    const said = await this.#bank.stage.during(call).catch(String);
    this.diary.push(`  ${action}: ${said}`);
    return said;
  }

  async #runs(): Promise<Instance[]> {
    const { stage } = this.#bank;
    return (await stage.during(stage.client.list({ with_parts: true, page_size: 1_000 }))).instances;
  }

  #pick<T>(list: readonly T[]): T | undefined {
    return list[Math.floor(this.#random.next() * list.length)];
  }
}

const isWhole = ({ job }: Instance): boolean => job?.task_id === task.task_id;
const hasFailed = ({ state, ended_at: endedAt }: Instance): boolean =>
  endedAt > 0 && state !== 'INSTANCE_STATE_SUCCEEDED';
const newIds = (reply: { jobs: { new_instance_id: string }[] }): string =>
  reply.jobs.map((each) => each.new_instance_id).join();

it.each(Array.from({ length: sized(2, 20) * jobs.length }, (_, seed) => seed))(
  'the repairs of seed %i pay each amount once',
  async (seed) => {
    const random = new Random(seed);
    const [bank] = await night(
      { ...jobs[seed % jobs.length], followers: ['mail'] },
      random.next() < 0.6 ? ['0', '1'] : ['1'],
    );
    const operators = new Operators(bank, random);
    await operators.play();
    await operators.finish();
    const paid = bank.paid.toSorted().join();
    expect(paid === '0,1,mail' ? [] : [paid, ...operators.diary]).toEqual([]);
  },
);
