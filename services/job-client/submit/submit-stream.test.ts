import { EventEmitter } from 'node:events';
import { type Server, type ServiceDefinition, status } from '@grpc/grpc-js';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { reasonKey } from '../../../shared/errors/grpc-status.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import { rawContract } from '../../../shared/grpc/contract.ts';
import type { SubmitResult } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { createHandlers } from '../../../shared/grpc/handlers.ts';
import { createServer, listen } from '../../../shared/grpc/listen.ts';
import { SubmitStreams } from '../../../shared/grpc/submit-streams.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { SubmitStream } from './submit-stream.ts';

const undo: (() => void)[] = [];
afterEach(() => {
  for (const step of undo.splice(0).toReversed()) step();
});

type Submit = (jobs: readonly string[]) => Promise<SubmitResult[]>;

/** A node that stores jobs like this, and a stream to it. Without `hasStream` it is of an older release. */
async function open(submit: Submit, hasStream = true) {
  const server: Server = createServer();
  const handlers = createHandlers(silentLogger);
  const streams = new SubmitStreams();
  const taken: Submit = (jobs) => submit(jobs.map(String));
  const { SubmitStream: stream, SubmitJobs } = rawContract.JobService.service;
  const methods = { SubmitJobs, ...(hasStream ? { SubmitStream: stream } : {}) } as unknown as ServiceDefinition;
  server.addService(methods, {
    SubmitStream: streams.handler(handlers, (jobs) => taken(jobs as never)),
    SubmitJobs: handlers.unary(async ({ jobs }: { jobs: never }) => ({ results: await taken(jobs) })) as never,
  });
  const port = await listen(server, '127.0.0.1', 0);
  const client = openClient(rawContract.JobService, `127.0.0.1:${port}`);
  const client1 = new SubmitStream(client, systemClock);
  undo.push(
    () => server.forceShutdown(),
    () => client.close(),
    () => client1.close(),
  );
  const send = async (...jobs: string[]): Promise<string[]> => {
    const request = { jobs: jobs.map((job) => Buffer.from(job)), from_fail_store: false, no_fail_store: false };
    return (await client1.send(request, 5_000)).results.map(({ instance_id: id }) => id);
  };
  return { server, streams, send };
}

const accept: Submit = (jobs) => Promise.resolve(jobs.map((job) => ({ instance_id: job })));

describe('a submit stream', () => {
  it('gives each batch its own reply, in whatever order they come', async () => {
    let goOn = (): void => undefined;
    const slow = new Promise<void>((resolve) => (goOn = resolve));
    const { send } = await open(async (jobs) => {
      if (jobs[0] === 'slow') await slow;
      return accept(jobs);
    });
    const first = send('slow', 'a');
    expect(await Promise.all([send('b'), send('c', 'd')])).toEqual([['b'], ['c', 'd']]);
    goOn();
    expect(await first).toEqual(['slow', 'a']);
  });

  it('fails a batch as a call of its own would fail, and goes on', async () => {
    const { send } = await open((jobs) => {
      if (jobs[0] === 'no') throw new LtsError('NOT_OWNER', 'elsewhere', { owner: 'b:1' });
      return accept(jobs);
    });
    const refused = await send('no').catch((error: unknown) => error);
    expect(refused).toMatchObject({ code: status.UNAVAILABLE, details: 'elsewhere' });
    expect((refused as { metadata: Map<string, string[]> }).metadata.get(reasonKey)).toEqual(['NOT_OWNER']);
    expect(await send('yes')).toEqual(['yes']);
  });

  it('leaves a call at its first timeout, and cancels it when its last batch has timed out', async () => {
    const clock = new VirtualClock();
    const [frozen, live] = [1, 2].map(() =>
      Object.assign(new EventEmitter(), {
        write: vi.fn<() => void>(),
        end: vi.fn<() => void>(),
        cancel: vi.fn<() => void>(),
      }),
    );
    const calls = [frozen, live];
    const stream = new SubmitStream({ submitStream: () => calls.shift() } as never, clock);
    const send = (limitMs: number): Promise<unknown> => stream.send({ jobs: [] }, limitMs).catch(() => 'failed');
    const sent = [send(100), send(200), send(200)];
    await clock.advance(100);
    sent.push(send(500));
    expect(live?.write).toHaveBeenCalledOnce();
    expect(frozen?.cancel).not.toHaveBeenCalled();
    frozen?.emit('data', { number: 2, results: [], error: null });
    await clock.advance(100);
    expect(frozen?.cancel).toHaveBeenCalledOnce();
    expect(live?.end).not.toHaveBeenCalled();
    live?.emit('data', { number: 4, results: [], error: null });
    expect(await Promise.all(sent)).toEqual(['failed', { results: [] }, 'failed', { results: [] }]);
  });

  it('answers everything before a node leaves, and opens a new call after that', async () => {
    const { send, streams } = await open(async (jobs) => {
      // The node is told to leave while it stores this one.
      if (jobs[0] === 'last') streams.endAll();
      await new Promise(setImmediate);
      return accept(jobs);
    });
    expect(await send('last')).toEqual(['last']);
    // A batch that crosses the end of the call has no reply.
    expect(await send('next').catch(() => send('next'))).toEqual(['next']);
  });

  it('leaves the outcome of its batches unknown when the node dies', async () => {
    const { send, server } = await open((jobs) => (jobs[0] === 'never' ? new Promise(() => undefined) : accept(jobs)));
    await send('a');
    const never = send('never').catch((error: unknown) => error);
    await send('b');
    server.forceShutdown();
    expect(await never).toMatchObject({ code: expect.any(Number) as number });
  });
});
