import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { openStreamClient } from '../../../shared/grpc/channel.ts';
import { ConnectionPool } from '../../../shared/grpc/connection-pool.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import { startTrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';

it('calls that wait through a gateway hold up no other call, and may wait longer than other calls take', async () => {
  const services = await startTrackerAndGateway();
  onTestFinished(() => services.stop());
  const client = new JobClient({ gateway: services.gatewayAddress });
  onTestFinished(() => client.close());
  const pool = new ConnectionPool(() => openStreamClient(contract.AdminService, services.gatewayAddress));
  const submit = async (task: string): Promise<string> =>
    (await client.submit({ task_id: task, node_group: 'g', ext_params: { day: 'monday' } })).instance_id;
  const wait = (id: string, ms: number): Promise<unknown> =>
    new Promise((resolve) => {
      const request = { instance_id: id, node_group: 'g', wait: ms };
      pool.call((admin) =>
        admin.getInstance(request, (error, reply) => resolve(error?.message ?? reply?.instance?.state)),
      );
    });

  const [cancelled, left] = [await submit('cancelled'), await submit('left')];
  const long = wait(left, 6_000);
  // More than the 256 streams of a connection. A cancel that had to queue behind them would come after their end.
  const many = Array.from({ length: 300 }, () => wait(cancelled, 10_000));
  await wait(left, 200);
  await client.cancel({ instance_id: cancelled, node_group: 'g' });
  const states = await Promise.all(many);
  expect(states.filter((state) => state === 'INSTANCE_STATE_CANCELLED').length).toBe(300);
  expect(await long).toBe('INSTANCE_STATE_READY');

  const list = async (options: object): Promise<unknown> =>
    (await client.list({ node_group: 'g', task_id: 'left', ...options })).instances;
  expect(await list({ with_jobs: false })).toMatchObject([{ job_incomplete: true }]);
  expect(await list({})).toMatchObject([{ job_incomplete: false, job: { ext_params: { day: 'monday' } } }]);
  await client.submit({ task_id: 'daily', node_group: 'g', cron_expression: '@daily', ext_params: { a: 'b' } });
  expect((await client.schedules.list({ with_jobs: false })).schedules).toMatchObject([{ job_incomplete: true }]);
  expect((await client.schedules.list()).schedules).toMatchObject([{ job_incomplete: false }]);
});
