import { expect, it, vi } from 'vitest';
import { getInstance } from '../../services/job-tracker/core/reads/find-instance.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { Instance } from '../../shared/grpc/generated/lts/v1/Instance.ts';
import { AlertFixture } from './alert-fixture.ts';
import { MemoryStatus } from './store/memory-status.ts';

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

it('callers of queued runs cause no read, and after a takeover get their answer from one', async () => {
  const cluster = await AlertFixture.start({ partitions: 1, groups: 1 });
  const later = (): { trigger_time: number } => ({ trigger_time: cluster.world.storeWall.now() + 1_000 });
  const endOf = async (id = ''): Promise<{ state: unknown; reads: number }> => {
    const { runEnds } = cluster.ownerOf(0).parts;
    vi.spyOn(runEnds, 'sweep').mockReturnValue();
    const reads = vi.spyOn(MemoryStatus.prototype, 'findInstances').mockClear();
    const end = await cluster.answer(new Promise((done) => runEnds.watch({ instance_id: id, node_group }, done)));
    return { state: (end as Instance).state, reads: reads.mock.calls.length };
  };
  const state = 'INSTANCE_STATE_SUCCEEDED';
  expect(await endOf(...(await cluster.submit(later())))).toEqual({ state, reads: 2 });
  expect(await endOf(...(await cluster.submit(later())))).toEqual({ state, reads: 0 });

  const ids = await cluster.submit(later());
  cluster.kill(cluster.siteOf(0));
  await cluster.pass(60_000);
  expect(await endOf(...ids)).toEqual({ state, reads: 1 });
});
