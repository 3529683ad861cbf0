import { expect, it } from 'vitest';
import { sized } from '../kit/sized.js';
import { type Application, applicationOf } from './application.js';
import { checkSeed, shrink } from './check-seed.js';
import { violations } from './judge.js';
import { play } from './play.js';

it.each(Array.from({ length: sized(8, 100) }, (_, i) => i + 1))(
  'the application of seed %i does the same work whatever happens',
  async (seed) => {
    expect(await checkSeed(seed)).toBeUndefined();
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
