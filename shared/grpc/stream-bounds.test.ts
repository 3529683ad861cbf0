import { once } from 'node:events';
import type { Server, ServerDuplexStream } from '@grpc/grpc-js';
import { describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../test/kit/eventually.ts';
import { newId } from '../ids.ts';
import { silentLogger } from '../log/logger.ts';
import { systemClock } from '../time/clock.ts';
import { openStreamClient } from './channel.ts';
import { contract, rawContract } from './contract.ts';
import { EndStreams } from './end-streams.ts';
import type { AdminServiceClient } from './generated/lts/v1/AdminService.ts';
import type { AwaitedRun__Output } from './generated/lts/v1/AwaitedRun.ts';
import type { WatchEndsResponse__Output } from './generated/lts/v1/WatchEndsResponse.ts';
import { createHandlers } from './handlers.ts';
import { createServer, listen } from './listen.ts';
import { SubmitStreams } from './submit-streams.ts';
import type { RunSource } from './watch-run.ts';

type Duplex = ServerDuplexStream<unknown, unknown>;

const handlers = createHandlers(silentLogger);
const message = 'x'.repeat(64 * 1024);

async function serve(add: (server: Server) => void): Promise<string> {
  const server = createServer();
  add(server);
  onTestFinished(() => server.forceShutdown());
  return `127.0.0.1:${await listen(server, '127.0.0.1', 0)}`;
}

it('a submit stream takes no more batches while its replies are not read', async () => {
  let handled = 0;
  const submit = new SubmitStreams().handler(handlers, () => (handled++, Promise.resolve([{ message }])));
  let served: Duplex | undefined;
  const SubmitStream = (stream: Duplex): void => (submit as (call: Duplex) => void)((served = stream));
  const address = await serve((server) => server.addService(rawContract.JobService.service, { SubmitStream }));
  const client = openStreamClient(contract.JobService, address);
  onTestFinished(() => client.close());
  const call = client.submitStream();
  // Before its first read, grpc-js buffers whatever comes.
  call.read(0);
  for (let number = 1; number <= 400; number++) call.write({ number });
  call.end();
  await eventually(() => handled === 400 || (served?.isPaused() && served.writableLength >= 64));
  expect(handled).toBeLessThan(300);
  expect(await call.toArray()).toHaveLength(400);
});

describe('a stream of waits', () => {
  const runsOf = (length: number): AwaitedRun__Output[] =>
    Array.from({ length }, () => ({ instance_id: newId(), node_group: 'g' }));
  type Waits = Map<string, Parameters<RunSource['watch']>[1]>;

  async function open(): Promise<{ call: ReturnType<AdminServiceClient['watchEnds']>; waits: Waits }> {
    const waits: Waits = new Map();
    const watch: RunSource['watch'] = ({ instance_id: id }, done) => (
      waits.set(id, done),
      { cancel: () => waits.delete(id) }
    );
    const address = await serve((server) =>
      new EndStreams({ watch, find: async () => ({}) }, systemClock, silentLogger).addTo(server, handlers),
    );
    const client = openStreamClient(contract.AdminService, address);
    onTestFinished(() => client.close());
    return { call: client.watchEnds().on('error', () => undefined), waits };
  }

  it('keeps 16 MiB of unread answers, refuses the other runs, and ends after a half-close', async () => {
    const { call, waits } = await open();
    call.end({ runs: runsOf(400) });
    await eventually(() => waits.size === 400);
    for (const [id, done] of waits) done({ instance_id: id, message });
    const frames = (await call.toArray()) as WatchEndsResponse__Output[];
    expect(frames.flatMap(({ instances }) => instances)).toHaveLength(256);
    expect(frames.flatMap(({ refusals }) => refusals.map(({ reason }) => reason))).toEqual(
      Array(144).fill('TOO_MANY_CALLS'),
    );
  });

  it('takes 100,000 valid runs, and forgets dropped ones and those of a caller who has left', async () => {
    const { call, waits } = await open();
    const reasons: string[] = [];
    call.on('data', ({ refusals }: WatchEndsResponse__Output) => reasons.push(...refusals.map(({ reason }) => reason)));
    for (let i = 0; i < 100; i++) call.write({ runs: runsOf(1_000) });
    call.write({ runs: [...runsOf(1), { instance_id: 'order-1', node_group: 'g' }] });
    await eventually(() => reasons.length === 2);
    expect([reasons, waits.size]).toEqual([['TOO_MANY_CALLS', 'INVALID_ARGUMENT'], 100_000]);
    call.write({ dropped_ids: [...waits.keys()].slice(0, 5) });
    await eventually(() => waits.size === 99_995);
    call.cancel();
    await eventually(() => waits.size === 0);
  });

  it('ends at a frame with too many runs', async () => {
    const { call } = await open();
    call.resume().write({ runs: runsOf(1_001) });
    expect(await once(call, 'error')).toMatchObject([{ details: expect.stringContaining('at most 1000 runs') }]);
  });
});
