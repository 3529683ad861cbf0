import { expect, it } from 'vitest';
import type { Job } from '../../grpc/generated/lts/v1/Job.ts';
import { withEveryIndex } from './every-index.ts';

const unstated: Job = { sharding: { broadcast: true } };
const stated: Job = { sharding: { broadcast: true, every_index: true } };
const flow = (steps: Record<string, Job>): Job => ({
  workflow: { steps: Object.entries(steps).map(([name, job]) => ({ name, job })) },
});

it('a stored broadcast keeps its meaning, also beside a new step', () => {
  expect(withEveryIndex(unstated, unstated)).toBe(unstated);
  expect(withEveryIndex(flow({ old: unstated, added: unstated }), flow({ old: unstated }))).toEqual(
    flow({ old: unstated, added: stated }),
  );
});

it('a job that becomes a broadcast runs every index', () => {
  expect(withEveryIndex(unstated, { sharding: { count: 2 } })).toEqual(stated);
});
