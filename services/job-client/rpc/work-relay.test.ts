import { once } from 'node:events';
import { type Duplex, Readable } from 'node:stream';
import { Client, type ClientDuplexStream, Metadata, type Server } from '@grpc/grpc-js';
import { expect, it, onTestFinished, vi } from 'vitest';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { openStreamClient } from '../../../shared/grpc/channel.ts';
import { methodNamed } from '../../../shared/grpc/contract.ts';
import { createHandlers, failStream } from '../../../shared/grpc/handlers.ts';
import { createServer, listen } from '../../../shared/grpc/listen.ts';
import { silentLogger as log } from '../../../shared/log/logger.ts';
import { systemClock as clock } from '../../../shared/time/clock.ts';
import { eventually } from '../../../test/kit/eventually.ts';
import { gatewayRouter, type Router } from '../discover/router.ts';
import { RelayedWorkers } from './relayed-workers.ts';
import { sameBytes, type WorkerCall } from './work-relay.ts';

const work = methodNamed('WorkerService/Work');
const hello = work.requestSerialize({ hello: { node_group: 'g' } });
type Worker = ClientDuplexStream<Buffer, Buffer>;

async function serve(add: (server: Server) => void): Promise<string> {
  const server = createServer();
  add(server);
  onTestFinished(() => server.forceShutdown());
  return `127.0.0.1:${await listen(server, '127.0.0.1', 0)}`;
}

function startTracker(Work: (call: WorkerCall) => void): Promise<string> {
  const method = { ...work, requestDeserialize: sameBytes, responseSerialize: sameBytes };
  return serve((server) => server.addService({ Work: method }, { Work }));
}

async function connect(router: Router): Promise<Worker> {
  const workers = new RelayedWorkers({ router, access: undefined, clock, log });
  const gateway = await serve((server) => workers.addTo(server, createHandlers(log), () => undefined));
  const client = openStreamClient(Client, gateway);
  onTestFinished(() => client.close());
  const metadata = Metadata.fromHttp2Headers({ authorization: 'Bearer of-the-worker', 'lts-caller': 'admin' });
  return client.makeBidiStreamRequest(work.path, sameBytes, sameBytes, metadata).on('error', () => undefined);
}

const next = (stream: Worker | WorkerCall): Promise<Buffer> =>
  eventually(() => stream.read() as Buffer | null, { everyMs: 1 });
const errorOf = async (worker: Worker): Promise<LtsError> => fromGrpcError((await once(worker.resume(), 'error'))[0]);

/** Joins a worker and a tracker, which the gateway finds only by the hint of another one. */
async function join(routes: Partial<Router> = {}): Promise<{ worker: Worker; tracker: WorkerCall }> {
  const calls: WorkerCall[] = [];
  const owner = await startTracker((call) => {
    calls.push(call);
    call.write(work.responseSerialize({ welcome: {} }));
  });
  const other = await startTracker((call) =>
    failStream(call as never, new LtsError('NOT_OWNER', 'no', { owner }), log),
  );
  const worker = await connect({ ...gatewayRouter(other), ...routes });
  worker.write(hello);
  await next(worker);
  const tracker = calls.at(-1) as WorkerCall;
  expect(await next(tracker)).toEqual(hello);
  return { worker, tracker };
}

it('passes on the token of the worker, and no other claim', async () => {
  const { tracker } = await join();
  expect(tracker.metadata.get('authorization')).toEqual(['Bearer of-the-worker']);
  expect(tracker.metadata.get('lts-caller')).toEqual([]);
});

it.each([
  ['worker', 'tracker'],
  ['tracker', 'worker'],
] as const)('stops reading the %s while the %s does not read, and then passes all bytes in order', async (from, to) => {
  const piped = vi.spyOn(Readable.prototype, 'pipe');
  onTestFinished(() => piped.mockRestore());
  const sides = await join();
  const relay = { worker: piped.mock.contexts.at(-1) as Duplex, tracker: piped.mock.lastCall?.[0] as Duplex };
  const frames = Array.from({ length: 400 }, (_, number) => Buffer.alloc(64 * 1024, `frame ${number}`));
  let sent = 0;
  for (const frame of frames) sides[from].write(frame, () => sent++);
  sides[from].end();
  const isFull = (stream: Readable): boolean => stream.readableLength >= stream.readableHighWaterMark;
  await eventually(() => sent === 400 || (isFull(sides[to]) && relay[to].writableNeedDrain && isFull(relay[from])));
  expect(sent).toBeLessThan(200);
  const received = (await sides[to].toArray()) as Buffer[];
  expect(Buffer.concat(received).equals(Buffer.concat(frames))).toBe(true);
});

it('keeps the address of the next owner to itself', async () => {
  const owner = '127.0.0.1:1';
  const recorded: string[] = [];
  const { worker, tracker } = await join({ recordOwner: (_group, address) => void recorded.push(address) });
  tracker.write(work.responseSerialize({ drain: { owner } }));
  expect(work.responseDeserialize(await next(worker))).toMatchObject({ drain: { owner: '' } });
  expect(recorded).toContain(owner);
  failStream(tracker as never, new LtsError('NOT_OWNER', 'moved', { owner }), log);
  const error = await errorOf(worker);
  expect([error.reason, error.owner]).toEqual(['NOT_OWNER', undefined]);
});

it('ends both sides when the map names another owner', async () => {
  const [listeners, owners] = [new Set<() => void>(), new Map<string, string>()];
  const { worker, tracker } = await join({
    ownerOf: (group) => owners.get(group),
    onChange: (listener) => (listeners.add(listener), { close: () => void listeners.delete(listener) }),
  });
  owners.set('g', '127.0.0.1:1');
  for (const listener of listeners) listener();
  expect(await errorOf(worker)).toMatchObject({ reason: 'NOT_OWNER' });
  await eventually(() => tracker.cancelled);
  expect(listeners.size).toBe(0);
});

it('ends the stream to the tracker when the worker is gone', async () => {
  const { worker, tracker } = await join();
  worker.cancel();
  expect(await eventually(() => tracker.cancelled)).toBe(true);
});

it.each([
  ['unreadable', Buffer.from([0xff])],
  ['no hello', work.requestSerialize({ pong: {} })],
  ['without a group', work.requestSerialize({ hello: {} })],
])('refuses a first frame that is %s', async (_what, frame) => {
  const worker = await connect(gatewayRouter(await startTracker(() => undefined)));
  worker.end(frame);
  expect(await errorOf(worker)).toMatchObject({ reason: 'BAD_FRAME' });
});

it('shows that it is alive before it has a Hello or a tracker', async () => {
  const worker = await connect(gatewayRouter(await startTracker(() => undefined)));
  const [headers] = (await once(worker, 'metadata')) as [Metadata];
  expect(headers.get('lts-relay')).toEqual(['1']);
});
