import { Client } from '@grpc/grpc-js';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import type { JobInput } from '../../../services/job-client/index.ts';
import { durable, type Runner, type TaskTrackerOptions } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { type Host, minuteMs, type PlayedWorker, Stage } from '../../harness/played/stage.ts';

/** Workers whose releases know different kinds of mail. The effects are "WORKER PAYLOAD". */
class Shop {
  readonly effects: string[] = [];
  readonly stage: Stage;

  constructor(stage: Stage) {
    this.stage = stage;
  }

  static async open(): Promise<Shop> {
    const stage = await Stage.start();
    onTestFinished(() => stage.close());
    return new Shop(stage);
  }

  /** A mail whose kind begins with "slow" takes a minute. */
  start(nodeId: string, kinds: string[], options: Partial<TaskTrackerOptions> = {}): Promise<PlayedWorker> {
    const runnersOf = (host: Host): Record<string, Runner> =>
      mailOf(kinds).runner(async (kind) => {
        if (kind.startsWith('slow')) await host.spend(minuteMs);
        this.effects.push(`${nodeId} ${kind}`);
      });
    return this.startWith(nodeId, runnersOf, options);
  }

  async startWith(
    nodeId: string,
    runnersOf: (host: Host) => Record<string, Runner>,
    options: Partial<TaskTrackerOptions> = {},
  ): Promise<PlayedWorker> {
    await this.stage.advance(1_000);
    return this.stage.startWorker('shop', (host) => ({ nodeId, runners: runnersOf(host), ...options }));
  }

  /** Submits a mail, which goes to the node `first` if that is free. */
  async submit(kind: string, first: string, fields: Partial<JobInput> = {}): Promise<void> {
    const job = { task_id: kind, placement: { nodes: [first] }, ...fields };
    await this.stage.during(this.stage.client.submit(mailOf([kind]).job(kind, job)));
    await this.stage.settle();
  }

  async drain(nodeId: string): Promise<void> {
    const client = openClient(Client, this.stage.address);
    const call = { name: 'AdminService/DrainNode', request: { node_id: nodeId } } as const;
    await this.stage.during(answerOf((answer) => startCall(client, call, Infinity, answer)));
  }

  /** Returns the state of a task, its used retries and the workers of its attempts. */
  async story(task: string): Promise<string> {
    const { client } = this.stage;
    const run = await this.stage.during(client.get({ task_id: task, node_group: 'shop' }));
    const attempts = await this.stage.during(client.attempts(run));
    const workers = attempts.map((attempt) => attempt.task_tracker).join(' ');
    return `${run.state.replace('INSTANCE_STATE_', '')} after ${run.retry_times} retries on ${workers}`;
  }
}

function mailOf(kinds: string[]): ReturnType<typeof jobType<string, string>> {
  return jobType<string, string>({ type: 'mail', node_group: 'shop', payload: z.enum(kinds) });
}

it('goes to each other worker, whenever that has started, and then fails at once without a retry', async () => {
  const shop = await Shop.open();
  await shop.start('oldest', ['fax']);
  await shop.start('second', ['letter']);
  await shop.start('third', ['card']);
  await shop.start('newest', ['chat']);
  await shop.submit('chat', 'second', { on_worker_loss: 'FAIL' });
  await shop.submit('fax', 'second');
  await shop.submit('pigeon', 'second', { max_retry_times: 5 });
  await shop.submit('letter', 'second');
  await shop.submit('card', 'oldest');
  expect(shop.effects).toEqual(['newest chat', 'oldest fax', 'second letter', 'third card']);
  expect(await shop.story('chat')).toMatch(/^SUCCEEDED after 0 retries on second (third )?newest$/);
  expect(await shop.story('pigeon')).toMatch(/^FAILED after 0 retries on second( (oldest|third|newest)){3}$/);
  expect(await shop.story('letter')).toBe('SUCCEEDED after 0 retries on second');
});

it('fails at once if the other workers are drained, lack the type or do not fit the placement', async () => {
  const shop = await Shop.open();
  await shop.start('only', ['letter'], { tags: ['eu'] });
  await shop.start('drained', ['chat'], { tags: ['eu'] });
  await shop.start('abroad', ['chat']);
  await shop.startWith('other', () => ({ report: () => undefined }), { tags: ['eu'] });
  await shop.drain('drained');
  await shop.stage.settle();
  await shop.submit('chat', 'only', { placement: { tags: ['eu'] } });
  expect(await shop.story('chat')).toBe('FAILED after 0 retries on only');
});

it('waits for a slot of the newest worker, through a restart, and keeps its place in an ordered key', async () => {
  const shop = await Shop.open();
  await shop.start('old', ['letter', 'card']);
  await shop.start('new', ['slow', 'chat'], { workThreads: 1 });
  await shop.stage.during(shop.stage.client.limits.setKey({ node_group: 'shop', limit_key: 'ann', in_order: true }));
  await shop.submit('slow', 'new');
  await shop.submit('chat', 'old', { limit_key: 'ann' });
  await shop.submit('letter', 'old', { limit_key: 'ann', placement: { nodes: ['old'], only_nodes: true } });
  await shop.submit('card', 'old');
  await shop.stage.restartTracker();
  expect(shop.effects).toEqual(['old card']);
  await shop.stage.advance(2 * minuteMs);
  expect(shop.effects).toEqual(['old card', 'new slow', 'new chat', 'old letter']);
});

it('ends if the only other worker leaves, and stays away', async () => {
  const shop = await Shop.open();
  await shop.start('old', ['letter']);
  const newest = await shop.start('new', ['slow', 'chat'], { workThreads: 1 });
  await shop.submit('slow', 'new');
  await shop.submit('chat', 'old');
  await shop.stage.stop(newest);
  await shop.stage.advance(12 * minuteMs);
  expect(await shop.story('chat')).toBe('FAILED after 0 retries on old old');
});

it.each(['stop', 'kill'] as const)('waits for a worker that restarts after a %s', async (how) => {
  const shop = await Shop.open();
  await shop.start('old', ['letter']);
  const canary = await shop.start('canary', ['chat']);
  const submit = async (): Promise<void> => {
    await shop.submit('chat', 'old');
    await shop.stage.advance(5_000);
    expect(await shop.story('chat')).toBe('READY after 0 retries on old');
    await shop.start('successor', ['chat']);
    await shop.stage.settle();
  };
  if (how === 'kill') await shop.stage.kill(canary, submit);
  else await shop.stage.stop(canary).then(submit);
  expect(shop.effects).toEqual(['successor chat']);
});

it('a backlog with a new member costs each old worker few attempts, and all new workers share it', async () => {
  const shop = await Shop.open();
  const purgeOf = (payload: z.ZodType) => jobType({ type: 'purge', node_group: 'shop', payload });
  const [old, added] = [purgeOf(z.object({})), purgeOf(z.object({ dry_run: z.boolean() }))];
  const start = (nodeId: string, purge: typeof old): Promise<PlayedWorker> =>
    shop.startWith(nodeId, (host) => purge.runner(() => host.spend(1_000).then(() => shop.effects.push(nodeId))), {
      workThreads: 1,
    });
  for (const nodeId of ['a', 'b', 'c']) await start(nodeId, old);
  const { client } = shop.stage;
  await shop.stage.during(client.submitMany(Array.from({ length: 20 }, () => added.job({ dry_run: true }))));
  await shop.stage.advance(5 * minuteMs);
  const { instances } = await shop.stage.during(client.list({ node_group: 'shop' }));
  expect(instances.reduce((sum, { attempt }) => sum + attempt, 0)).toBeLessThanOrEqual(20 + 3);
  const admin = openClient(Client, shop.stage.address);
  const call = { name: 'AlertService/ListProblems', request: {} } as const;
  const problems = await shop.stage.during(answerOf((answer) => startCall(admin, call, Infinity, answer)));
  expect(JSON.stringify(problems)).toMatch(/WAIT_REASON_NO_RUNNER.*member dry_run, .* knows it, .* as removed/);
  for (const nodeId of ['x', 'y']) await start(nodeId, added);
  await shop.stage.advance(minuteMs);
  expect([shop.effects.length, new Set(shop.effects)]).toEqual([20, new Set(['x', 'y'])]);
});

it('a sleeping durable run goes on with the old release, however often it wakes on the new one', async () => {
  const shop = await Shop.open();
  const saga = durable<Promise<void>, [string]>(async (_, { step, sleep }) => {
    for (let round = 1; round <= 7; round++) {
      await step(`pay ${round}`, () => void shop.effects.push(`pay ${round}`));
      await sleep(`rest ${round}`, '1m');
    }
  });
  await shop.startWith('old', () => mailOf(['fax']).runner(saga));
  await shop.submit('fax', 'new');
  await shop.start('new', ['chat']);
  await shop.stage.advance(10 * minuteMs);
  expect(shop.effects).toEqual([1, 2, 3, 4, 5, 6, 7].map((round) => `pay ${round}`));
  expect(await shop.story('fax')).toBe(`SUCCEEDED after 0 retries on old${' new old'.repeat(7)}`);
});

it('parts and steps go to the worker that reads them', async () => {
  const shop = await Shop.open();
  const onOld = { placement: { nodes: ['old'] } };
  const fanOut: Runner = ({ runParts }) => runParts('mails', [{ name: 'a', ...mailOf(['chat']).step('chat', onOld) }]);
  await shop.startWith('parent', () => ({ fanOut }));
  await shop.start('old', ['letter']);
  await shop.start('new', ['chat', 'call']);
  const workflow = { steps: [{ name: 'a', job: mailOf(['call']).step('call', onOld) }] };
  for (const job of [{ type: 'fanOut' }, { workflow }]) {
    await shop.stage.during(shop.stage.client.submit({ node_group: 'shop', task_id: 'whole', ...job }));
    await shop.stage.advance(minuteMs);
    expect(await shop.story('whole')).toMatch(/^SUCCEEDED/);
  }
  expect(shop.effects).toEqual(['new chat', 'new call']);
});

it('an error of code that has caught the failed reading is its own', async () => {
  const shop = await Shop.open();
  const typed = mailOf(['letter']).runner(() => undefined)['mail'] as Runner;
  const mail: Runner = (context) =>
    Promise.resolve(typed(context)).catch(() => {
      shop.effects.push('sent by hand');
      throw new Error('no receipt');
    });
  await shop.startWith('old', () => ({ mail }));
  await shop.start('new', ['chat']);
  await shop.submit('chat', 'old', { on_worker_loss: 'FAIL' });
  expect(shop.effects).toEqual(['sent by hand']);
});

it('onFailure gets the raw payload only if no worker can read it', async () => {
  const shop = await Shop.open();
  const start = (nodeId: string, kinds: string[]): Promise<unknown> =>
    shop.startWith(nodeId, () => ({
      ...mailOf(kinds).runner(() => Promise.reject(new Error('bounced'))),
      ...mailOf(kinds).onFailure((kind) => void shop.effects.push(`refund ${kind}`), {
        unreadable: (raw, { state }) => void shop.effects.push(`page ${JSON.stringify(raw)} ${state}`),
      }),
    }));
  await start('old', ['fax']);
  await start('new', ['chat']);
  const definitions = { owner: 'shop', revision: 1, jobs: [], failure_handlers: [mailOf(['fax']).failureHandler] };
  await shop.stage.during(shop.stage.client.apply(definitions));
  for (const kind of ['fax', 'fax', 'chat', 'chat', 'pigeon']) {
    await shop.submit(kind, 'old');
    await shop.stage.advance(minuteMs);
  }
  expect(shop.effects).toEqual(['refund fax', 'refund fax', 'refund chat', 'refund chat', 'page "pigeon" FAILED']);
});

it.each([false, true])('onFailure gets the raw payload if the other worker leaves; restart: %s', async (restarts) => {
  const shop = await Shop.open();
  const mail = mailOf(['fax']);
  const handler = mail.onFailure(() => undefined, {
    unreadable: (raw) => void shop.effects.push(`page ${String(raw)}`),
  });
  const readers: string[] = [];
  const start = (nodeId: string): Promise<PlayedWorker> =>
    shop.startWith(nodeId, (host) => ({
      ...mail.runner(() => undefined),
      'mail.failed': async (context) => {
        readers.push(nodeId);
        await host.spend(minuteMs);
        return handler['mail.failed']?.(context);
      },
    }));
  const [first, second] = [await start('first'), await start('second')];
  const definitions = { owner: 'shop', revision: 1, jobs: [], failure_handlers: [mail.failureHandler] };
  await shop.stage.during(shop.stage.client.apply(definitions));
  await shop.submit('pigeon', 'first');
  await shop.stage.advance(10_000);
  await shop.stage.stop(readers[0] === 'first' ? second : first);
  if (restarts) await shop.stage.restartTracker();
  await shop.stage.advance(15 * minuteMs);
  expect(shop.effects).toEqual(['page pigeon']);
  expect(readers).toEqual([readers[0], readers[0]]);
});
