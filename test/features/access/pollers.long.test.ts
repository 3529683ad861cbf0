// System parts: none.
import { expect, it, onTestFinished } from 'vitest';
import { startTrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';
import { Poller } from '../../harness/one-process/poller.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Scene } from './borders/scene.ts';

it('lets a token work through the gateway only in its groups, and no administrator at all', async () => {
  const scene = new Scene();
  await scene.start();
  onTestFinished(() => scene.stop());
  const { gateway, tracker } = scene.addresses;
  const [own, other, admin] = await Promise.all([
    scene.token('work:py'),
    scene.token('work:go'),
    scene.token('administer'),
  ]);
  const id = await scene.submit('py', 'one', { type: 'resize', payload: Buffer.from('cat') });
  const node = { node_group: 'py', node_id: 'me' };
  const poll = { ...node, types: ['resize'] };
  const refusal = { reason: 'NOT_PERMITTED' };
  for (const address of [gateway, tracker])
    for (const token of [other, admin])
      await expect(scene.call(address, token, 'TaskService/TakeTasks', poll)).rejects.toMatchObject(refusal);

  const [task] = (await scene.call(gateway, own, 'TaskService/TakeTasks', poll)).tasks;
  expect(String(task?.job?.payload)).toBe('cat');
  const saved = { node_group: 'py', instance_id: id, fencing_token: task?.fencing_token ?? 0 };
  await scene.call(gateway, own, 'JobService/SaveCheckpoint', { ...saved, sequence: 1, value: '1' });
  const end = { ...node, ...saved, attempt: 1, outcome: 'ATTEMPT_OUTCOME_SUCCESS' } as const;
  await expect(scene.call(gateway, other, 'TaskService/EndTask', end)).rejects.toMatchObject(refusal);
  const disguised = { ...end, node_group: 'go' };
  await expect(scene.call(gateway, other, 'TaskService/EndTask', disguised)).rejects.toMatchObject({
    reason: 'INSTANCE_NOT_FOUND',
  });
  expect(await scene.call(gateway, own, 'TaskService/EndTask', end)).toEqual({ was_over: false });
});

it.each([
  ['gateway', 'kill'],
  ['gateway', 'stop'],
  ['tracker', 'kill'],
] as const)('answers an open poll with 503 when the %s gets a %s', async (who, how) => {
  const services = await startTrackerAndGateway();
  const pages = new ServiceProcess(['console', '--listen', '127.0.0.1:0', '--target', services.gatewayAddress]);
  onTestFinished(async () => {
    await Promise.all([pages.stop(), services.stop()]);
  });
  const polling = new Poller(`http://${await pages.address()}`, 'py', 'waiting').take().catch(String);
  await eventually(async () =>
    (await lts(['node', 'list', '--target', services.gatewayAddress])).out.includes('waiting'),
  );
  await services[who][how]();
  expect(await polling).toMatch(/^Error: 503 /);
});
