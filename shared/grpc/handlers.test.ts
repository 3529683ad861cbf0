import { EventEmitter } from 'node:events';
import { status } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { CallerLimits } from '../access/caller-limits.ts';
import { Rights } from '../access/rights.ts';
import { LtsError } from '../errors/lts-error.ts';
import { silentLogger } from '../log/logger.ts';
import { systemClock } from '../time/clock.ts';
import { createHandlers } from './handlers.ts';

it('refuses a call of any kind before it is handled when its caller is not authorized', async () => {
  const handled: string[] = [];
  const handlers = createHandlers(silentLogger, {
    authorize: (call) => {
      throw new LtsError('NOT_FOUND', `not for ${call.getPeer()}`);
    },
  });
  const call = (): never =>
    Object.assign(new EventEmitter(), { getPath: () => '/a/B', getPeer: () => 'somebody', request: {} }) as never;
  const failed = (run: (answer: (error: unknown) => void) => void): Promise<unknown> => new Promise(run);
  const errors = await Promise.all([
    failed((answer) => handlers.unary(() => handled.push('unary'))(call(), (error) => answer(error))),
    failed((answer) => {
      const stream = call() as EventEmitter;
      stream.on('error', answer);
      handlers.serverStream(() => handled.push('stream'))(stream as never);
    }),
    failed((answer) => {
      const stream = call() as EventEmitter;
      stream.on('error', answer);
      handlers.duplex(() => handled.push('duplex'))(stream as never);
    }),
  ]);
  expect(errors).toEqual(
    Array.from({ length: 3 }, () => expect.objectContaining({ code: status.NOT_FOUND, details: 'not for somebody' })),
  );
  expect(handled).toEqual([]);
});

it('counts a poll as a stream of its caller, so that open polls keep no result from coming in', async () => {
  const handlers = createHandlers(silentLogger, {
    authorize: () => ({ name: 'py', rights: new Rights(['work']) }),
    limits: new CallerLimits({ callerCalls: 1, callerStreams: 1 }, systemClock),
  });
  const call = (method: string, reply: Promise<object>): Promise<unknown> =>
    new Promise((answer) =>
      handlers.unary(() => reply)({ getPath: () => `/lts.v1.TaskService/${method}`, request: {} } as never, answer),
    );
  void call('TakeTasks', new Promise(() => undefined));
  expect(await call('TakeTasks', Promise.resolve({}))).toMatchObject({ details: expect.stringContaining('1 streams') });
  expect(await call('EndTask', Promise.resolve({}))).toBeNull();
});

it('does not handle a change whose caller has left while its record was prepared', async () => {
  const call = { getPath: () => '/lts.v1.ScheduleService/DeleteSchedule', request: {}, cancelled: false };
  const [handled, recorded]: [string[], unknown[]] = [[], []];
  const handlers = createHandlers(silentLogger, {
    observe: async () => {
      await new Promise((resolve) => setImmediate(resolve));
      call.cancelled = true;
      return async (error) => void recorded.push(error?.reason);
    },
  });
  await new Promise((answer) => handlers.unary(() => handled.push('delete'))(call as never, answer));
  expect({ handled, recorded }).toEqual({ handled: [], recorded: ['CANCELLED'] });
});
