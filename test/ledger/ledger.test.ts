import { expect, it, onTestFinished } from 'vitest';
import { durable } from '../../services/task-tracker/index.js';
import { sized } from '../kit/sized.js';
import { type Application, applicationOf, type Work } from './application.js';
import { check, checkSeed, shrink } from './check-seed.js';
import { violations } from './judge.js';
import { Ledger } from './ledger.js';
import { play } from './play.js';
import { minuteMs, Stage } from './stage.js';

it.each(Array.from({ length: sized(8, 100) }, (_, i) => i + 1))(
  'the application of seed %i does the same work whatever happens',
  async (seed) => {
    expect(await checkSeed(seed)).toBeUndefined();
  },
);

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
