/*
 * `lts test-server`: a scheduler whose time the tests of any language move. Its parent process controls it with one JSON
 * object a line on standard input, and gets one line in reply. So no port has a call that moves the time.
 *
 * The time is also kept in a file, which is replaced before anything fires. A library that reads its clock from that file
 * agrees with the scheduler even in a runner that works in the middle of an `advance`.
 */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import { LtsError, messageOf, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Duration } from '../../../shared/job/new-fields.ts';
import { createLogger } from '../../../shared/log/logger.ts';
import { TestClock } from '../../../shared/time/test-clock.ts';
import { type ServedScheduler, serveScheduler } from './served-scheduler.ts';

export interface TestServerOptions {
  now?: string | undefined;
  outbox?: string | undefined;
}

const waiting = { while_running: z.boolean().optional(), busy_timeout_ms: z.int().positive().optional() };
const time = z.union([z.int(), z.string()]);
const requestSchema = z.discriminatedUnion('call', [
  z.strictObject({ call: z.literal('settle'), ...waiting }),
  z.strictObject({ call: z.literal('advance'), by: time.optional(), to: z.int().optional(), ...waiting }),
  z.strictObject({ call: z.literal('reset'), now: time.optional(), outbox: z.string().optional() }),
]);

type Request = z.infer<typeof requestSchema>;

/** Serves until standard input ends, or a signal comes. Rejects if the scheduler cannot start. */
export async function runTestServer(options: TestServerOptions): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-clock-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const clockFile = join(folder, 'now');
  const Clock = clockKeptIn(clockFile);
  const log = createLogger('test-server', 'warn');
  let served = await serveScheduler({ now: options.now, outbox: options.outbox, addresses: undefined }, Clock, log);
  const lines = createInterface({ input: process.stdin });
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => lines.close());
  print({ ...served.addresses, clock_file: clockFile });
  for await (const line of lines) {
    try {
      const request = readRequest(line);
      if (request.call === 'reset') {
        const { now = options.now, outbox = options.outbox } = request;
        await served.drain();
        served = await serveScheduler({ now, outbox, addresses: served.addresses }, Clock, log);
      } else await play(served, request);
      print({});
    } catch (error) {
      print({ error: { reason: toLtsError(error).reason, message: messageOf(error) } });
    }
  }
  await served.drain();
}

function print(reply: object): void {
  process.stdout.write(`${JSON.stringify(reply)}\n`);
}

function readRequest(line: string): Request {
  try {
    return requestSchema.parse(JSON.parse(line));
  } catch (error) {
    const why = error instanceof z.ZodError ? z.prettifyError(error) : messageOf(error);
    throw new LtsError('INVALID_ARGUMENT', `give a request such as {"call":"advance","by":"3d"}: ${why}`);
  }
}

function play({ scheduler }: ServedScheduler, request: Exclude<Request, { call: 'reset' }>): Promise<void> {
  const options = { whileRunning: request.while_running, busyTimeoutMs: request.busy_timeout_ms };
  if (request.call === 'settle') return scheduler.settle(options);
  const { by, to } = request;
  if ((by === undefined) === (to === undefined))
    throw new LtsError('INVALID_ARGUMENT', 'advance needs either "by" or "to"');
  return scheduler.advance(to === undefined ? (by as Duration) : new Date(to), options);
}

/** Returns a class of test clocks that keep their time in the file. */
function clockKeptIn(file: string): typeof TestClock {
  const store = (now: number): void => {
    writeFileSync(`${file}.new`, String(now));
    renameSync(`${file}.new`, file);
  };
  return class extends TestClock {
    constructor(now: number) {
      super(now);
      store(now);
    }

    override moveTo(now: number): void {
      store(now);
      super.moveTo(now);
    }
  };
}
