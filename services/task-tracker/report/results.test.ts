import { describe, expect, it } from 'vitest';
import type { TaskResult } from '../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { Attempts, keyOf } from '../session/attempts.ts';
import { Results } from './results.ts';

/** A book whose disk takes results while `room` is true. */
function setUp(stored: TaskResult[] = []): {
  book: Results;
  attempts: Attempts;
  clock: VirtualClock;
  disk: TaskResult[];
  store: { room: boolean };
  finish: (id: string, message?: string) => void;
} {
  const clock = new VirtualClock();
  const attempts = new Attempts();
  const disk = [...stored];
  const store = {
    room: true,
    keep: (results: readonly TaskResult[]) => store.room && disk.push(...results) > 0,
    forget: (results: readonly TaskResult[]) => {
      for (const result of results) disk.splice(disk.indexOf(result), 1);
    },
    load: () => [...disk],
  };
  const book = new Results({ attempts, store, clock, log: silentLogger, onWaiting: () => undefined });
  const finish = (id: string, message = ''): void => {
    const attempt = attempts.accept(
      keyOf(id, 1),
      { instance_id: id, attempt: 1, fencing_token: 1, begin_within: 0 },
      1,
    );
    attempts.ended(attempt);
    book.add(attempt, { instance_id: id, attempt: 1, incarnation: 'x', outcome: 'ATTEMPT_OUTCOME_SUCCESS', message });
  };
  return { book, attempts, clock, disk, store, finish };
}

const ids = (frame: WorkRequest | undefined): (string | undefined)[] =>
  (frame?.results?.results ?? []).map((result) => result.instance_id);
const refusal = (id: string, reason: 'REFUSAL_REASON_LOADING' | 'REFUSAL_REASON_STALE') => ({
  instance_id: id,
  attempt: 1,
  reason,
  message: '',
});

describe('Results', () => {
  it('are all sent again on the newest stream, and only there', () => {
    const { book, finish } = setUp();
    const [first, second] = [{ closed: false }, { closed: false }];
    finish('a');
    expect(book.nextFrame(first)).toBeUndefined();
    book.setHome(first);
    expect(ids(book.nextFrame(first))).toEqual(['a']);
    finish('b');
    book.setHome(second);
    expect(book.nextFrame(first)).toBeUndefined();
    const frame = book.nextFrame(second);
    expect(ids(frame)).toEqual(['a', 'b']);
    expect(frame?.results?.sequence).toBe(1);
    // An ack of the older stream settles its attempts all the same.
    book.ack(first, { sequence: 1, refusals: [] });
    expect(book.unacked).toBe(1);
  });

  it('all get through a proxy that ends each stream after 1 MB, before any ack of that stream has come', () => {
    const { book, finish } = setUp();
    for (let i = 0; i < 60; i++) finish(`run-${i}`, 'x'.repeat(60_000));
    for (let streams = 0; streams < 20 && book.unacked > 0; streams++) {
      const stream = { closed: false };
      book.setHome(stream);
      for (let bytes = 0; bytes < 2 ** 20 && book.unacked > 0;) {
        const frames = [];
        for (let frame; (frame = book.nextFrame(stream));) frames.push(frame);
        bytes += JSON.stringify(frames).length;
        if (bytes < 2 ** 20)
          for (const { results } of frames) book.ack(stream, { sequence: Number(results?.sequence), refusals: [] });
      }
      book.closed(stream);
    }
    expect(book.unacked).toBe(0);
  });

  it('are stored on the disk after a second without an ack, and deleted when acked', async () => {
    const { book, clock, disk, finish } = setUp();
    const home = { closed: false };
    book.setHome(home);
    finish('a');
    book.nextFrame(home);
    await clock.advance(900);
    finish('b');
    await clock.advance(400);
    expect(disk.map((result) => result.instance_id)).toEqual(['a']);
    book.nextFrame(home);
    book.ack(home, { sequence: 1, refusals: [] });
    book.ack(home, { sequence: 2, refusals: [] });
    await clock.advance(250);
    expect(disk).toEqual([]);
  });

  it('stay in memory while the disk is full, and are stored when it has room', async () => {
    const { book, clock, disk, store, finish } = setUp();
    store.room = false;
    finish('a');
    await clock.advance(5_000);
    expect(book.unacked).toBe(1);
    store.room = true;
    await clock.advance(500);
    expect(disk.length).toBe(1);
  });

  it('are sent again after a pause when refused for now, and forgotten when refused for good', async () => {
    const { book, attempts, clock, finish } = setUp();
    const home = { closed: false };
    book.setHome(home);
    for (const id of ['kept', 'late', 'done']) finish(id);
    book.nextFrame(home);
    book.ack(home, {
      sequence: 1,
      refusals: [refusal('kept', 'REFUSAL_REASON_LOADING'), refusal('late', 'REFUSAL_REASON_STALE')],
    });
    expect(Array.from(attempts.all, ({ instanceId }) => instanceId)).toEqual(['kept']);
    expect(book.nextFrame(home)).toBeUndefined();
    await clock.advance(200);
    expect(ids(book.nextFrame(home))).toEqual(['kept']);
  });

  it('of earlier incarnations are sent under their own incarnation', () => {
    const { book, attempts, disk } = setUp([{ instance_id: 'old', attempt: 2, incarnation: 'earlier', message: 'm' }]);
    expect(
      Array.from(attempts.all, ({ instanceId, attempt, result }) => [instanceId, attempt, result !== undefined]),
    ).toEqual([['old', 2, true]]);
    const home = { closed: false };
    book.setHome(home);
    expect(book.nextFrame(home)?.results?.results).toEqual([
      { instance_id: 'old', attempt: 2, incarnation: 'earlier', message: 'm' },
    ]);
    book.ack(home, { sequence: 1, refusals: [] });
    book.close();
    expect(disk).toEqual([]);
  });

  it('are sent in frames of bounded size, and stop the intake of tasks when too many wait', () => {
    const { book, finish } = setUp();
    const home = { closed: false };
    book.setHome(home);
    for (let i = 0; i < 10_000; i++) finish(`${i}`, i < 100 ? 'x'.repeat(60_000) : '');
    expect(book.overloaded).toBe(true);
    const sizes: number[] = [];
    for (let frame = book.nextFrame(home); frame !== undefined; frame = book.nextFrame(home)) {
      sizes.push(JSON.stringify(frame).length);
      book.ack(home, { sequence: Number(frame.results?.sequence), refusals: [] });
    }
    expect(Math.max(...sizes)).toBeLessThan(1024 * 1024);
    expect(book.overloaded).toBe(false);
    expect(book.unacked).toBe(0);
  });
});
