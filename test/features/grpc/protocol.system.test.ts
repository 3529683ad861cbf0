// System parts: none.
import { Server } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { listen } from '../../../shared/grpc/listen.ts';
import { newId } from '../../../shared/ids.ts';
import { protocol } from '../../../shared/protocol.ts';
import { Caller, rpcs, toldOf } from '../../harness/protocol/caller.ts';
import { startTrackerAndGateway, type TrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';
import { lts } from '../../kit/lts.ts';

/** Field 900 with the value 1, and field 1,000, which servers may ignore. */
const [laterField, ignorableField] = [Buffer.from([0xa0, 0x38, 1]), Buffer.from([0xc0, 0x3e, 1])];

describe.each(['tracker', 'gateway'] as const)('a %s', (kind) => {
  let services: TrackerAndGateway;
  let caller: Caller;

  beforeAll(async () => {
    services = await startTrackerAndGateway();
    caller = new Caller(services[`${kind}Address`]);
  });
  afterAll(async () => {
    caller.close();
    await services.stop();
  });

  it('accepts its own protocol, and refuses the next', async () => {
    expect(await caller.tell('ProtocolService/CheckProtocol', { protocol })).toMatchObject({ code: 0 });
    expect(await caller.tell('ProtocolService/CheckProtocol', { protocol: protocol + 1 })).toMatchObject({
      reason: 'OLDER_TRACKER',
    });
  });

  it('refuses an unknown field in every call', async () => {
    const firstAnswerOf = (rpc: string): Promise<object> =>
      new Promise((resolve) => {
        const stream = caller.open<{ error: { reason: string; message: string } }>(rpc);
        stream.on('data', ({ error }: { error: { reason: string; message: string } }) => {
          resolve({ reason: error.reason, details: error.message });
          stream.cancel();
        });
        stream.on('error', (error) => resolve(toldOf(error as never))).write(laterField);
      });
    for (const [rpc, { requestStream, responseStream }] of rpcs) {
      if (kind === 'tracker' && rpc.startsWith('FailStoreService/')) continue;
      const told = requestStream
        ? await firstAnswerOf(rpc)
        : await (responseStream ? caller.firstOf(rpc, laterField) : caller.tell(rpc, laterField));
      expect({ rpc, ...told }).toMatchObject({
        rpc,
        reason: 'OLDER_TRACKER',
        details: expect.stringContaining('the request has field 900'),
      });
    }
  });

  it('cancels nothing by a filter that it does not know, and all without that filter', async () => {
    const job = { task_id: 'keep', node_group: 'filtered', instance_id: newId() };
    await caller.call('JobService/SubmitJob', { job });
    const state = async (): Promise<string> =>
      (await caller.call<{ instance: { state: string } }>('AdminService/GetInstance', { instance_id: job.instance_id }))
        .instance.state;
    const cancel = rpcs.get('JobService/CancelJobs')?.requestSerialize({ node_group: 'filtered' }) as Buffer;

    const refused = await caller.tell('JobService/CancelJobs', Buffer.concat([cancel, laterField]));
    expect([refused, await state()]).toMatchObject([{ reason: 'OLDER_TRACKER' }, 'INSTANCE_STATE_READY']);
    const done = await caller.tell('JobService/CancelJobs', Buffer.concat([cancel, ignorableField]));
    expect([done, await state()]).toMatchObject([{ code: 0 }, 'INSTANCE_STATE_CANCELLED']);
  });
});

it('a server without CheckProtocol gets no call of the library or of the command', async () => {
  const [server, called] = [new Server(), [] as string[]];
  for (const [rpc, method] of rpcs)
    if (!rpc.startsWith('ProtocolService/')) server.addService({ rpc: method }, { rpc: () => void called.push(rpc) });
  const address = `127.0.0.1:${await listen(server, '127.0.0.1', 0)}`;
  onTestFinished(() => server.forceShutdown());
  const client = new JobClient({ gateway: address, submitTimeout: 3_600_000 });
  onTestFinished(() => client.close());
  const refusal = { reason: 'OLDER_TRACKER', message: expect.stringContaining(`the server at ${address} is older`) };

  await expect(client.submit({ task_id: 'a', node_group: 'g' })).rejects.toMatchObject({
    ...refusal,
    mayBeStored: false,
  });
  await expect(client.list({ node_group: 'g' })).rejects.toMatchObject(refusal);
  await expect(client.wait(newId())).rejects.toMatchObject(refusal);
  const { code, err } = await lts(['queue', 'list', '--target', address]);
  expect([code > 0, err]).toEqual([true, refusal.message]);
  expect(called).toEqual([]);
});
