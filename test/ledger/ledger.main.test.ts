import { expect, it, onTestFinished } from 'vitest';
import { durable, Outcome, type Runner } from '../../services/task-tracker/index.ts';
import { sized } from '../kit/sized.ts';
import { type Application, applicationOf, type RootJob, type Work } from './application.ts';
import { check, checkSeed, shrink } from './check-seed.ts';
import { violations } from './judge.ts';
import { Ledger } from './ledger.ts';
import { play } from './play.ts';
import { minuteMs, Stage } from '../harness/played/stage.ts';

it.each(Array.from({ length: sized(8, 100) }, (_, i) => i + 1))(
  'the application of seed %i does the same work whatever happens',
  async (seed) => {
    expect(await checkSeed(seed)).toBeUndefined();
  },
);

it.each(['kill', 'stop', 'abort', 'restart'] as const)('a worker holds short jobs ahead at a %s', async (kind) => {
  const events = [{ kind, at: 0, job: '', worker: 0 }];
  const application: Application = { jobs: [], events, actions: [], hasShortJobs: true };
  const entries = await play(application, true);
  expect([...violations(application, entries)]).toEqual([]);
  // Only a task that waits on the worker is cancelled.
  expect(entries.filter(({ detail }) => detail === 'cancelled')).toHaveLength(1);
});

it.each<Partial<Work>>([{}, { kind: 'items' }, { elsewhere: true }])(
  'a workflow that is cancelled between two workers keeps its key until its step %j has stopped',
  async (more) => {
    const steps: Work[] = [{ name: 'j0.0', kind: 'runner', lines: ['effect'], ...more }];
    const jobs: Application['jobs'] = [
      { name: 'j0', kind: 'workflow', steps, ordered: true, at: 0 },
      { name: 'j1', kind: 'runner', lines: ['effect'], ordered: true, at: 0 },
    ];
    expect(await check({ jobs, events: [], actions: [{ kind: 'cancel', at: 0, job: 'j0', worker: 0 }] })).toEqual([]);
  },
);

const slowStep: Work = { name: 'j0.0', kind: 'runner', lines: ['effect', 'effect', 'effect'], onAbort: 'ignore' };

it.each<[string, Partial<RootJob>]>([
  ['step', { steps: [slowStep] }],
  ['items', { steps: [{ ...slowStep, kind: 'items' }] }],
  ['nested step', { steps: [{ name: 'j0.0', kind: 'workflow', steps: [{ ...slowStep, name: 'j0.0.0' }] }] }],
])('a restarted tracker holds the key of a run that was cancelled between two workers for its %s', async (_, run) => {
  const application: Application = {
    jobs: [
      { name: 'j0', kind: 'workflow', ordered: true, at: 0, ...run },
      { name: 'j1', kind: 'runner', lines: ['effect'], ordered: true, at: 0 },
    ],
    actions: [{ kind: 'cancel', at: 0, job: 'j0', worker: 0 }],
    events: [{ kind: 'restart', at: 1, job: 'j0', worker: 0 }],
  };
  expect(await check(application)).toEqual([]);
});

it('a signal stays unseen if a part fails the run before its runner wakes on another worker', async () => {
  const lines: Work['lines'] = ['brokenParts', 'effect', 'effect', 'postpone'];
  const jobs: Application['jobs'] = [{ name: 'j0', kind: 'runner', lines, progress: 'steps', at: 3 }];
  expect(await check({ jobs, events: [], actions: [{ kind: 'note', at: 4, job: 'j0', worker: 0 }] })).toEqual([]);
});

it.each([
  { cause: 'a signal', signal: 'paid', result: 'billed' },
  { cause: 'a result that JSON doubles', result: '"\n'.repeat(30_000) },
  { cause: 'the largest result', result: 'x'.repeat(1_048_576) },
  { cause: 'many attempts', sleeps: 20, result: 'x'.repeat(60_000) },
])('a deployment calls no runner again that has returned, with $cause', async ({ signal, sleeps = 0, result }) => {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  let bills = 0;
  const bill: Runner = async ({ addParts, attempt }) => {
    if (attempt <= sleeps) return Outcome.sleep(1_000);
    bills++;
    await addParts([{ name: 'mail', type: 'mail' }]);
    return result;
  };
  const run = await stage.during(stage.client.submit({ task_id: 't', node_group: 'a', type: 'bill' }));
  const first = await stage.startWorker('a', () => ({ runners: { bill } }));
  for (let second = 0; second <= sleeps; second++) await stage.advance(1_000);
  expect(bills).toBe(1);
  if (signal) await stage.during(stage.client.signal({ task_id: 't', node_group: 'a' }, signal));
  await stage.stop(first);
  await stage.startWorker('a', () => ({ runners: { bill, mail: () => undefined } }));
  await stage.advance(minuteMs);
  const { state, truncated, message } = await stage.during(stage.client.get(run));
  expect([bills, state, truncated]).toEqual([1, 'INSTANCE_STATE_SUCCEEDED', false]);
  expect(message === result).toBe(true);
});

it('a stopping worker waits with its result for a tracker that restarts', async () => {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const run = await stage.during(stage.client.submit({ task_id: 't', node_group: 'a' }));
  const worker = await stage.startWorker('a', (host) => ({ runners: () => host.spend(minuteMs), deliverMs: 180_000 }));
  await stage.settle();
  await stage.stop(worker);
  await stage.restartTracker(() => stage.clock.moveTo(stage.clock.now() + minuteMs));
  await stage.during(worker.node.drain());
  expect(await stage.during(stage.client.get(run))).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', attempt: 1 });
});

it('notices a missing and a repeated effect', async () => {
  const application: Application = {
    jobs: [{ name: 'j0', kind: 'runner', lines: ['effect'], at: 0 }],
    events: [],
    actions: [],
  };
  const entries = await play(application, false);
  const ledgers = [entries, entries.filter(({ kind }) => kind !== 'done'), [...entries, ...entries]];
  expect(ledgers.map((each) => [...violations(application, each)])).toEqual([
    [],
    ['false success: without j0/0/0'],
    ['repeated: j0/0/0'],
  ]);
});

it('keyed parts under keyed runs keep their limit, and the judge notices if they do not', async () => {
  const run = { kind: 'runner', lines: ['parts', 'parts'], limitedParts: true, at: 0 } satisfies Partial<RootJob>;
  const jobs: RootJob[] = [
    { ...run, name: 'j0', limited: true },
    { ...run, name: 'j1', ordered: true },
  ];
  const application: Application = { jobs, events: [{ kind: 'kill', at: 1, job: 'j0', worker: 3 }], actions: [] };
  expect(await check(application)).toEqual([]);
  const overlap = ['j0/0/1/0', 'j1/0/0/0', 'j0/0/1/1'].map(
    (subject) => ({ kind: 'began', subject, detail: '' }) as const,
  );
  expect([...violations(application, overlap)]).toEqual([
    'key limit: j0/0/1/1 beside j0/0/1/0 in key limited of group b at depth 1',
  ]);
});

it('shrinks a failure to what causes it', async () => {
  const judge = async (each: Application): Promise<string[]> =>
    JSON.stringify(each).includes('"effect"') ? ['rule: broken'] : [];
  const { application } = await shrink({ application: applicationOf(2), violations: ['rule: broken'] }, judge);
  expect(application).toMatchObject({ jobs: [{}], events: [], actions: [] });
  expect(JSON.stringify(application).match(/"lines":\[.*?]/g)).toEqual(['"lines":["effect"]']);
});

it('a durable run that makes progress outlives more kills than max_lost', async () => {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const run = await stage.during(stage.client.submit({ task_id: 't', node_group: 'a', max_lost: 2 }));
  const ledger = new Ledger();
  for (let kills = 0; kills < 4; kills++) {
    const worker = await stage.startWorker('a', (host) => ({
      runners: durable(async ({ step }) => {
        for (const name of 'abcd') await step(name, () => ledger.perform(name, host));
      }),
    }));
    await stage.settle();
    await stage.advance(1.5 * minuteMs);
    await stage.kill(worker);
  }
  expect(await stage.during(stage.client.get(run))).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', attempt: 4 });
});
