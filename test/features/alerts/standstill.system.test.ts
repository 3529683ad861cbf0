/** Work that stands still is reported, and work that waits on purpose is not. Each case has a group of its own. */
import { expect, it, onTestFinished } from 'vitest';
import { remedyOf } from '../../../shared/problems/remedies.ts';
import type { JobInput } from '../../../services/job-client/index.ts';
import {
  durable,
  Outcome,
  Postpone,
  RetryLater,
  type RunnerContext,
  type Runners,
} from '../../../services/task-tracker/index.ts';
import type { RequestOf } from '../../../shared/grpc/methods.ts';
import { sized } from '../../kit/sized.ts';
import { Random } from '../../simulation/random.ts';
import { Office } from '../../harness/played/office.ts';
import { type Host, minuteMs } from '../../harness/played/stage.ts';

type Work = Partial<JobInput>;

function runnersOf(host: Host): Runners {
  const long = (each: (context: RunnerContext, round: number) => unknown) => async (context: RunnerContext) => {
    for (let round = 1; !context.signal.aborted && (await host.spend(minuteMs)); round++) await each(context, round);
    context.signal.throwIfAborted();
  };
  return {
    default: () => '',
    hangs: long(() => undefined),
    reports: long(({ progress }, round) => round % 4 === 0 && progress(0, `row ${round}`)),
    logs: long(({ log }) => log.info('copying')),
    takes7m: () => host.spend(7 * minuteMs),
    later: () => new RetryLater('1m', 'no file yet'),
    stepLater: durable(({ step }) => step('a', () => Promise.reject(new RetryLater('1m')), { retries: 100 })),
    saves: long(({ save }, round) => round % 4 === 0 && save(round)),
    repeats: long(({ progress }) => progress(0.3, 'waiting for the bank')),
    rests: (context) => (
      context.progress(0, '0 processed, 0 failed; rests until 2091'),
      long(() => undefined)(context)
    ),
    idles: long(({ progress }) => progress(0, '0 processed, 0 failed')),
    stepThrows: durable(({ step }) => step('a', () => Promise.reject(new Error('401')), { retries: 100, delay: '1m' })),
    stepPostpones: durable(({ step }) => step('a', () => Promise.reject(new Postpone('1m')))),
    stepsRecover: durable(async ({ step, attempt }) => {
      for (let at = 1; at < 20; at++)
        await step(`s${at}`, () => (attempt > 3 * at ? '' : Promise.reject(new Error('503'))), { delay: '1m' });
    }),
    sleeps: () => Outcome.sleep('1d'),
    throws: () => Promise.reject(new Error('401')),
  };
}

const inStep = (job: object): Work => ({ workflow: { steps: [{ name: 'a', job }] } });
/** The ways in which a runner is called. */
const wrappers = [
  (job: Work) => job,
  inStep,
  (job: Work) => inStep(inStep(job)),
  (job: Work) => ({ ...job, sharding: { count: 2 } }),
];
const often = { cron_expression: '*/2 * * * *' };
/** The ways in which further work becomes due behind a run, with the problem if that hangs. */
const queues: [string, Work[]][] = [
  ['TASK_BLOCKED', [often]],
  ['TASK_BLOCKED', [{ ...often, blocking_policy: { strategy: 'SERIAL' } }]],
  ['TASK_BLOCKED', [{ repeat_interval: '1m', repeat_mode: 'FIXED_DELAY' }]],
  ['TASK_BLOCKED', [{}, {}]],
  ['KEY_BLOCKED', ['a', 'b'].map((task_id) => ({ task_id, limit_key: 'k' }))],
  ['', [{}]],
];
const three = ['a', 'b', 'c'].map((task_id) => ({ task_id }));
const retried = { type: 'throws', max_retry_times: 100 };

/** The expected problem, the jobs and the limits of a group. */
type Case = [string, Work[], Partial<RequestOf<'AdminService/SetGroupLimits'>>?];

function casesOf(random: Random): Case[] {
  const wrapped = (job: Work): Work => random.pick(wrappers)(job);
  const intended = (): Work =>
    random.pick([
      inStep({ wait: { signal: 'go' } }),
      ...['reports', 'saves', 'sleeps'].map((type) => wrapped({ type })),
    ]);
  const behind = (jobs: Work[], work: Work): Work[] => jobs.map((job) => ({ ...work, ...job }));
  return [
    // The step of the second case hangs in the group of the first.
    ['', []],
    ['TASK_BLOCKED', [{ ...often, ...inStep({ type: 'hangs', node_group: 'g0' }) }]],
    // A rule names RUN_STALLED for the task `watched`.
    ['RUN_STALLED', [{ task_id: 'watched', ...wrapped({ type: 'hangs' }) }]],
    ['', [{ task_id: 'watched', ...wrapped({ type: 'logs' }) }]],
    ['TASK_BLOCKED', [{ ...often, type: 'logs' }]],
    ['', ['later', 'stepLater'].map((type) => ({ type, task_id: type, max_retry_times: 60 }))],
    ['', behind(three, { type: 'takes7m' }), { limits: { max_running: 1 } }],
    ['BACKLOG_OLD', behind(three, { type: 'hangs' }), { limits: { max_running: 1 } }],
    ['', [{ repeat_interval: '1d', ...wrapped({ type: 'hangs' }) }]],
    ['TASK_BLOCKED', [{ ...often, type: 'repeats' }]],
    ['RETRIES_FAILING', [{ type: 'stepThrows' }]],
    ...['stepPostpones', 'stepsRecover', 'rests', 'idles'].map((type): Case => ['', [{ type, task_id: 'watched' }]]),
    ['', [{ task_id: 'watched', type: 'hangs', execution_timeout: '1h' }]],
    ...queues.map(([kind, jobs]): Case => [kind, behind(jobs, wrapped({ type: 'hangs' }))]),
    ...queues.map(([, jobs]): Case => ['', behind(jobs, intended())]),
    ['TASK_BLOCKED', [{ ...often, type: 'hangs', blocking_policy: { strategy: 'COVER_EARLY' } }]],
    ['RETRIES_FAILING', [wrapped({ ...retried, retry_policy: { delay: '1m' } })]],
    ['KEY_BLOCKED', behind(queues[4]?.[1] ?? [], { ...retried, retry_policy: { delay: '1d' } })],
    ['TASK_BLOCKED', [{ cron_expression: '2,4 0 * * *', time_zone: 'UTC', type: 'sleeps' }]],
    ['FOLLOWER_MISSING', [{ ...often, followers: ['misspelt'] }]],
    [
      '',
      [
        { ...often, followers: ['next'] },
        { task_id: 'next', cron_expression: '@never' },
      ],
    ],
    ['KEY_PAUSED', [{ limit_key: 'paused' }]],
    ['KEY_PAUSED', [{ limit_key: 'k', ...inStep({ limit_key: 'paused' }) }]],
    [
      'KEY_BLOCKED',
      ['a', 'b'].map((key) => ({ task_id: key, limit_key: key, ...inStep({ type: 'hangs', limit_key: 'k' }) })),
    ],
    ['', [{ ...retried, retry_policy: { delay: '1d' } }]],
    ['', [{ ...often, time_zone: 'UTC', calendar: { name: 'c' } }]],
    ['', ['a', 'b', 'c', 'd'].map((task_id) => ({ task_id })), { limits: { starts_per_second: 0.002 } }],
  ];
}

async function startGroup(office: Office, node_group: string, [, jobs, limits]: Case): Promise<void> {
  await office.stage.startWorker(node_group, (host) => ({ runners: runnersOf(host) }));
  await office.call('AdminService/SetKeyLimits', { node_group, limit_key: 'k', limits: { in_order: true } });
  await office.call('AdminService/SetKeyLimits', { node_group, limit_key: 'paused', limits: { paused: true } });
  if (limits) await office.call('AdminService/SetGroupLimits', { node_group, ...limits });
  for (const job of jobs) {
    await office.stage.during(office.stage.client.submit({ task_id: 't', node_group, ...job }));
    await office.stage.settle();
  }
}

it.each(Array.from({ length: sized(2, 30) }, (_, i) => i + 1))(
  'exactly the standstills of seed %i are problems, with restarts of the tracker if it is even',
  async (seed) => {
    const office = await Office.open();
    onTestFinished(() => office.stage.close());
    await office.setCalendar({ days: ['2091-01-01'] });
    const cases = [...casesOf(new Random(seed)), ['RUNS_LONG', [inStep({ type: 'reports' })]] as Case];
    const alert = { on: ['RUNS_LONG'], node_groups: [`g${cases.length - 1}`], type: 'reports', after: minuteMs };
    await office.call('CatalogService/PutCatalogEntry', { name: 'slow', value: { alert } });
    const watched = { on: ['RUN_STALLED'], task_id: 'watched' };
    await office.call('CatalogService/PutCatalogEntry', { name: 'stalled', value: { alert: watched } });
    for (const [at, each] of cases.entries()) await startGroup(office, `g${at}`, each);
    const listed = new Set<string>();
    // The notice follows within a minute.
    for (let minutes = 0; minutes < 14; minutes++) {
      if (seed % 2 === 0 && minutes % 5 === 3) await office.stage.restartTracker();
      await office.stage.advance(minuteMs);
      const { problems } = await office.call('AlertService/ListProblems', {});
      for (const { node_group: group, kind } of problems) if (group !== '') listed.add(`${group} ${kind}`);
      for (const { kind, subject, values } of problems.filter((each) => each.instance_id !== '')) {
        expect(values['of'] === 'task' ? subject : values['task']).toMatch(/^(t|a|b|watched|misspelt)$/);
        expect(remedyOf(kind, 'en')).not.toBe('');
      }
    }
    expect([...listed].toSorted()).toEqual(cases.flatMap(([kind], at) => (kind ? `g${at} ${kind}` : [])).toSorted());
  },
);
