import { describe, expect, it } from 'vitest';
import type { LogLine } from '../../../shared/grpc/generated/lts/v1/LogLine.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { BizLogs } from './biz-logs.ts';
import type { LineStore } from './line-store.ts';

/** A line store in memory with room for so many chunks. */
function memory(room: number): LineStore & { chunks: Map<string, LogLine[]> } {
  const chunks = new Map<string, LogLine[]>();
  let handedOut = new Set<string>();
  let last = 0;
  return {
    chunks,
    keep: (lines) => {
      if (chunks.size >= room) return false;
      chunks.set(String(++last), [...lines]);
      return true;
    },
    next: () => {
      for (const [id, lines] of chunks) {
        if (handedOut.has(id)) continue;
        handedOut.add(id);
        return { id, lines };
      }
      return undefined;
    },
    takeStored: () => undefined,
    rewind: () => {
      handedOut = new Set();
    },
    forget: (ids) => {
      for (const id of ids) chunks.delete(id);
    },
  };
}

const line = (text: string, instance = 'i'): LogLine => ({
  instance_id: instance,
  attempt: 1,
  at: 1,
  level: 'LOG_LEVEL_INFO',
  text,
  truncated: false,
});
const stream = { closed: false };

/** All lines that it sends now, with the number of the last frame. */
function drain(logs: BizLogs, on = stream): { texts: string[]; sequence: number } {
  const texts: string[] = [];
  let sequence = 0;
  for (let frame = logs.nextFrame(on); frame !== undefined; frame = logs.nextFrame(on)) {
    texts.push(...(frame.logs?.lines ?? []).map(({ text }) => text ?? ''));
    sequence = Number(frame.logs?.sequence);
    logs.ack(on, { sequence });
  }
  return { texts, sequence };
}

describe('BizLogs', () => {
  it('lets the tail of a long log roll during an outage, so that the first lines of all runs stay', () => {
    const clock = new VirtualClock();
    const logs = new BizLogs({ store: memory(0), clock, onWaiting: () => undefined });
    logs.add(line('first'));
    for (let number = 1; number <= 50_000; number++)
      logs.add({ ...line(`tail ${number}`), tail_number: number, drop_through: Math.max(number - 2, 0) });
    logs.add(line('of another run', 'j'));
    expect(logs.unacked).toBe(5);
    logs.setHome(stream);
    expect(drain(logs).texts).toEqual([
      'first',
      'of another run',
      expect.stringMatching(/^49998 lines were dropped/),
      'tail 49999',
      'tail 50000',
    ]);
  });

  it('sends lines in order and numbers the frames from 1', () => {
    const logs = new BizLogs({ store: memory(0), clock: new VirtualClock(), onWaiting: () => undefined });
    logs.setHome(stream);
    for (let i = 0; i < 1_200; i++) logs.add(line(`${i}`));
    const { texts, sequence } = drain(logs);
    expect(texts).toEqual(Array.from({ length: 1_200 }, (_, i) => `${i}`));
    expect(sequence).toBe(3);
    expect(logs.unacked).toBe(0);
  });

  it('sends its first frame alone, and then has at most four without an ack in flight', () => {
    const logs = new BizLogs({ store: memory(0), clock: new VirtualClock(), onWaiting: () => undefined });
    logs.setHome(stream);
    for (let i = 0; i < 5_000; i++) logs.add(line('x'));
    expect([logs.nextFrame(stream)?.logs?.sequence, logs.nextFrame(stream)]).toEqual([1, undefined]);
    logs.ack(stream, { sequence: 1 });
    let frames = 0;
    while (logs.nextFrame(stream) !== undefined) frames++;
    expect(frames).toBe(4);
    logs.ack(stream, { sequence: 2 });
    expect(logs.nextFrame(stream)?.logs?.sequence).toBe(6);
  });

  it('sends lines without an ack again on a new stream', () => {
    const logs = new BizLogs({ store: memory(0), clock: new VirtualClock(), onWaiting: () => undefined });
    logs.setHome(stream);
    logs.add(line('a'));
    logs.nextFrame(stream);
    logs.add(line('b'));
    logs.closed(stream);
    const next = { closed: false };
    logs.setHome(next);
    expect(drain(logs, next)).toEqual({ texts: ['a', 'b'], sequence: 1 });
  });

  it('stores lines on the disk after a second without a stream, and sends them from there', async () => {
    const clock = new VirtualClock();
    const store = memory(10);
    const logs = new BizLogs({ store, clock, onWaiting: () => undefined });
    logs.add(line('a'));
    await clock.advance(1_000);
    expect([...store.chunks.values()]).toEqual([[line('a')]]);
    logs.add(line('b'));
    logs.setHome(stream);
    expect(drain(logs).texts).toEqual(['a', 'b']);
    expect(store.chunks.size).toBe(0);
  });

  it('drops the oldest lines when memory and disk are full, and marks the loss in each run', () => {
    const logs = new BizLogs({ store: memory(0), clock: new VirtualClock(), onWaiting: () => undefined });
    for (let i = 0; i < 60_000; i++) logs.add(line(`${i}`, i % 2 === 0 ? 'even' : 'odd'));
    logs.setHome(stream);
    const frames: LogLine[] = [];
    for (let frame = logs.nextFrame(stream); frame !== undefined; frame = logs.nextFrame(stream)) {
      frames.push(...(frame.logs?.lines ?? []));
      logs.ack(stream, { sequence: Number(frame.logs?.sequence) });
    }
    const marks = frames.filter(({ truncated }) => truncated);
    expect(new Set(marks.map(({ instance_id }) => instance_id))).toEqual(new Set(['even', 'odd']));
    expect(marks.length).toBe(2);
    const kept = frames.filter(({ truncated }) => truncated !== true).map(({ text }) => Number(text));
    expect(kept.length).toBeLessThanOrEqual(25_000);
    expect(kept.length).toBeGreaterThan(18_000);
    expect(kept.at(-1)).toBe(59_999);
    expect(kept[0]).toBe(60_000 - kept.length);
    const lost = marks.reduce((sum, { text }) => sum + Number.parseInt(text ?? '', 10), 0);
    expect(lost + kept.length).toBe(60_000);
  });
});
