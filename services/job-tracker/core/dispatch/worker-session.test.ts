import { describe, expect, it } from 'vitest';
import { StreamWriter } from '../../../../shared/grpc/stream-writer.ts';
import { newId } from '../../../../shared/ids.ts';
import { type RawTask, type RawWorkResponse, WorkerSession } from './worker-session.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';

const mib = 1024 * 1024;

/** A session whose stream takes frames only while `open`. */
class Fixture {
  readonly written: RawWorkResponse[] = [];
  readonly session: WorkerSession;
  open = true;
  rooms = 0;
  reading = true;
  #drain: () => void = () => undefined;

  constructor() {
    const stream = {
      write: (frame: RawWorkResponse): boolean => {
        this.written.push(frame);
        return this.open;
      },
      once: (_event: 'drain', listener: () => void) => (this.#drain = listener),
    };
    const writer = new StreamWriter<RawWorkResponse>(stream, { onStall: () => undefined });
    this.session = new WorkerSession(
      { writer, end: () => undefined, room: () => this.rooms++, read: (on) => (this.reading = on) },
      0,
    );
  }

  /** Lets the peer read again. */
  drain(): void {
    this.open = true;
    this.#drain();
  }
}

const task = (bytes: number): RawTask => ({ instance_id: newId(), attempt: 1, job: Buffer.alloc(bytes) }) as RawTask;

describe('WorkerSession', () => {
  it('has as many credits as were granted, less the sent and reserved ones', () => {
    const { session } = new Fixture();
    session.granted = 5;
    session.reserve(100);
    expect(session.credits).toBe(4);
    session.unreserve(100);
    session.task(task(100));
    expect(session.credits).toBe(4);
  });

  it('has no credits while 16 MiB of tasks wait for a worker that does not read, and reports when there is room', () => {
    const fixture = new Fixture();
    const { session } = fixture;
    session.granted = 1_000;
    fixture.open = false;
    session.ping(1);
    let started = 0;
    for (; session.credits > 0; started++) session.task(task(mib));
    expect(started).toBe(16);
    session.flush();
    expect(fixture.rooms).toBe(0);
    fixture.drain();
    expect(session.credits).toBe(1_000 - 16);
    expect(fixture.rooms).toBe(1);
  });

  it('counts reserved tasks as if they waited', () => {
    const { session } = new Fixture();
    session.granted = 1_000;
    for (let n = 0; n < 16; n++) session.reserve(mib);
    expect(session.credits).toBe(0);
    session.unreserve(mib);
    expect(session.credits).toBe(1_000 - 15);
  });

  it('stops reading from a worker with too many unsettled results or unread acks', () => {
    const fixture = new Fixture();
    const { session } = fixture;
    session.received(15_000);
    session.throttle();
    expect(fixture.reading).toBe(true);
    session.received(15_000);
    session.throttle();
    expect([fixture.reading, session.paused]).toEqual([false, true]);
    fixture.open = false;
    session.ping(1);
    session.ack({ sequence: 1 }, 15_000);
    session.flush();
    expect(fixture.reading).toBe(false);
    fixture.drain();
    expect([fixture.reading, session.paused]).toEqual([true, false]);
  });
});

describe('acks of results', () => {
  const ack = (session: WorkerSession, ...sequences: number[]): void => {
    for (const sequence of sequences) session.ack({ sequence, refusals: [] }, 0);
  };
  const shapes = ({ written }: Fixture): string[] =>
    written
      .splice(0)
      .map(({ tasks, results_ack: alone }) =>
        tasks
          ? `${tasks.tasks.length} tasks, acks ${Number(tasks.first_acked ?? 0)}-${Number(tasks.last_acked ?? 0)}`
          : `ack ${Number(alone?.sequence)}`,
      );

  it('have a frame each for a worker that has not asked for more', () => {
    const fixture = new Fixture();
    ack(fixture.session, 1, 2);
    fixture.session.task(task(1));
    fixture.session.flush();
    expect(shapes(fixture)).toEqual(['ack 1', 'ack 2', '1 tasks, acks 0-0']);
  });

  it('travel with the tasks, except those with refusals and those out of their order', () => {
    const fixture = new Fixture();
    const { session } = fixture;
    session.putAcksInTasks(new VirtualClock());
    ack(session, 1, 2);
    session.ack({ sequence: 3, refusals: [{ instance_id: 'a' }] }, 0);
    ack(session, 6, 4, 5);
    session.task(task(1));
    session.flush();
    expect(shapes(fixture)).toEqual(['0 tasks, acks 1-2', 'ack 3', '0 tasks, acks 6-6', '1 tasks, acks 4-5']);
  });

  it('wait a moment for tasks under load, but not beyond the end of the stream', async () => {
    const [fixture, clock] = [new Fixture(), new VirtualClock()];
    const { session } = fixture;
    session.putAcksInTasks(clock);
    for (let sequence = 1; sequence <= 15; sequence++, session.flush()) ack(session, sequence);
    expect(shapes(fixture)).toHaveLength(10);
    await clock.advance(20);
    ack(session, 16);
    session.flush();
    expect(shapes(fixture)).toEqual(['0 tasks, acks 11-15']);
    session.end();
    expect(shapes(fixture)).toEqual(['0 tasks, acks 16-16']);
  });
});
