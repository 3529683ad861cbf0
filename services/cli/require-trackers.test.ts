import { expect, it } from 'vitest';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.js';
import { requireTrackersFor } from './require-trackers.js';
import type { Target } from './target.js';

function clusterWith(version: string, ...others: object[]): Target {
  const nodes = [
    { kind: 'NODE_KIND_TASK_TRACKER', node_id: 'worker', version: '0.1.0' },
    { kind: 'NODE_KIND_JOB_TRACKER', node_id: 'tracker', version },
    ...others,
  ];
  return { call: () => Promise.resolve({ nodes }) } as unknown as Target;
}

it.each<[string, Job]>([
  ['suspended', { suspended: true }],
  ['calendar', { calendar: { name: 'work' } }],
  ['data_period', { data_period: { unit: 'PERIOD_UNIT_DAY' } }],
  ['secrets', { secrets: ['TOKEN'] }],
  ['placement.resources', { workflow: { steps: [{ name: 'a', job: { placement: { resources: { gpu: '1' } } } }] } }],
])('refuses %s only while a tracker would ignore it', async (field, job) => {
  await expect(requireTrackersFor(job, clusterWith('0.14.1'))).rejects.toMatchObject({
    reason: 'OLDER_TRACKER',
    message: expect.stringMatching(new RegExp(`^${field} needs .* update tracker`)),
  });
  await expect(requireTrackersFor(job, clusterWith('0.20.0'))).resolves.toBeUndefined();
});

it('lets a job with the fields of 0.14.1 through', async () => {
  await expect(requireTrackersFor({ followers: ['next'] }, clusterWith('0.14.1'))).resolves.toBeUndefined();
});

it('leaves a tracker without a version to the gateway, which checks submits but not updates', async () => {
  const cluster = (): Target => clusterWith('', { kind: 'NODE_KIND_GATEWAY' });
  await expect(requireTrackersFor({ limit_key: 'k' }, cluster())).resolves.toBeUndefined();
  await expect(requireTrackersFor({ limit_key: 'k' }, cluster(), 'update')).rejects.toThrow('limit_key needs');
});
