import { expect, it, vi } from 'vitest';
import { getInstance } from '../../services/job-tracker/status/find-instance.js';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.js';
import { AlertFixture } from './alert-fixture.js';

const node_group = 'group-1';
const request = {
  node_group,
  task_id: '',
  wait: 10_000,
  without_payload: true,
  with_steps: false,
  prefer_begun: false,
  ended_wait: 0,
};

it.each(['SUCCEEDED', 'CANCELLED', 'REPLACED'])('the commit of a run that is %s wakes its caller', async (state) => {
  const cluster = await AlertFixture.start({ partitions: 1, groups: 1 });
  const { parts } = cluster.ownerOf(0);
  const [id = ''] = await cluster.submit({ task_id: 't', trigger_time: cluster.world.storeWall.now() + 5_000 });
  vi.spyOn(parts.runEnds, 'sweep').mockReturnValue();
  const answered = getInstance(parts, { ...request, instance_id: id, request_id: '' }).then(({ instance }) => ({
    state: instance?.state,
    lateMs: parts.clock.now() - Number(instance?.ended_at),
  }));
  await cluster.pass(500);
  const reads = vi.spyOn(parts.store.status, 'findInstance');
  await cluster.pass(2_500);
  expect(reads.mock.calls.filter(([target]) => 'id' in target && target.id === id)).toEqual([]);
  if (state === 'CANCELLED') await cluster.answer(parts.cancellation.cancel({ ...request, instance_id: id }));
  const newer = encodeJob({ node_group, task_id: 't', replace_on_exist: true });
  if (state === 'REPLACED') await cluster.answer(parts.admission.submit([newer], false));
  await cluster.pass(8_000);
  expect((await answered).state).toBe(`INSTANCE_STATE_${state}`);
  expect((await answered).lateMs).toBeLessThan(100);
});
