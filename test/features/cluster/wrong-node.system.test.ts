import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Caller, rpcs, type Told, toldOf } from '../../harness/protocol/caller.ts';
import { startTrackerAndGateway, type TrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';

let services: TrackerAndGateway;

beforeAll(async () => {
  services = await startTrackerAndGateway();
});

afterAll(() => services.stop());

/** Makes a call of any kind, and returns its first message or its status. */
function tellAny(caller: Caller, rpc: string): Promise<Told<object>> {
  const { requestStream, responseStream } = rpcs.get(rpc) ?? {};
  if (requestStream !== true)
    return responseStream === true ? caller.firstOf(rpc, Buffer.alloc(0)) : caller.tell(rpc, Buffer.alloc(0));
  const stream = caller.open<object>(rpc);
  return new Promise((resolve) => {
    stream.on('data', (answer: object) => resolve({ code: 0, answer }));
    stream.on('error', (error) => resolve(toldOf(error as never)));
    stream.write({ hello: {} });
  });
}

describe('a call to a node of the wrong kind', () => {
  it.each(['tracker', 'gateway'] as const)(
    'gets a reason from the %s, which serves every other RPC of the contract',
    async (kind) => {
      const caller = new Caller(kind === 'tracker' ? services.trackerAddress : services.gatewayAddress);
      const told = await Promise.all([...rpcs.keys()].map(async (rpc) => ({ rpc, told: await tellAny(caller, rpc) })));
      caller.close();
      const refused = told.flatMap(({ rpc, told: each }) =>
        each.code === status.UNIMPLEMENTED ? [{ rpc, ...each }] : [],
      );
      const lacking = kind === 'tracker' ? ['FailStoreService', 'ScheduleService/ApplyAll'] : ['ClusterService'];
      const isLacking = (rpc: string): boolean => lacking.some((name) => rpc.startsWith(name));
      expect(refused.map(({ rpc }) => rpc)).toEqual([...rpcs.keys()].filter(isLacking));
      for (const each of refused)
        expect(each).toMatchObject({ reason: 'UNSUPPORTED', details: expect.stringMatching(/^this is a /) });
    },
  );

  it('gets the addresses of trackers when a worker of an earlier release calls a gateway', async () => {
    const caller = new Caller(services.gatewayAddress);
    const told = await tellAny(caller, 'ClusterService/WatchCluster');
    caller.close();
    expect(told).toEqual({
      code: status.UNIMPLEMENTED,
      reason: 'UNSUPPORTED',
      details: `this is a gateway (JobClient); it has no map of the cluster; name a JobTracker: ${services.trackerAddress}`,
    });
  });

  it('appears in the log of a gateway that names another one', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'lts-interop-'));
    const gateway = new ServiceProcess([
      ...['job-client', '--listen', '127.0.0.1:0'],
      ...['--data-dir', dir, '--trackers', services.gatewayAddress],
    ]);
    try {
      // On a busy machine, the first try may time out.
      const missing = await eventually(() =>
        gateway.logged('tracker.missing').find(({ tried }) => !String(tried).includes('no answer')),
      );
      expect(missing['tried']).toEqual([
        `${services.gatewayAddress}: this is a gateway (JobClient); it has no map of the cluster; name a JobTracker: ${services.trackerAddress}`,
      ]);
    } finally {
      await gateway.stop();
      rmSync(dir, { recursive: true, force: true });
    }
  });
});
