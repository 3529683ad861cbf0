import { expect, it, onTestFinished } from 'vitest';
import type { LtsError } from '../../../shared/errors/lts-error.ts';
import { Office } from '../../harness/played/office.ts';

const fencesPerEpoch = 2 ** 32;

it.each([
  ['an earlier epoch', 1, ['PARENT_OVER', 'ATTEMPT_OVER', 'ATTEMPT_OVER']],
  ['a later owner', 1_000, ['LOADING', 'LOADING', 'LOADING']],
  ['no possible owner', 2_000_000, ['PARENT_OVER', 'ATTEMPT_OVER', 'ATTEMPT_OVER']],
])('a tracker answers the calls of an unknown attempt of %s (%i) with %j', async (_name, epoch, reasons) => {
  const office = await Office.open();
  onTestFinished(() => office.stage.close());
  const parent = { instance_id: office.stage.clock.test.newId(office.now), fencing_token: epoch * fencesPerEpoch + 1 };
  const attempt = { ...parent, node_group: 'g' };
  const reasonOf = ({ reason }: LtsError): string => reason;
  const { results } = await office.call('JobService/SubmitJobs', { jobs: [{ task_id: '1', node_group: 'g', parent }] });
  expect([
    results[0]?.reason,
    await office.call('JobService/RestKey', { ...attempt, delay: 1 }).catch(reasonOf),
    await office.call('JobService/PlaceShards', { ...attempt, shards: [{ index: 0 }] }).catch(reasonOf),
  ]).toEqual(reasons);
});
