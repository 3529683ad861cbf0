import { EventEmitter } from 'node:events';
import { describe, expect, it } from 'vitest';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { checkOptions } from '../check-options.ts';
import { MemoryLines } from '../report/line-store.ts';
import { noResultStore } from '../report/result-store.ts';
import { leave } from './leave.ts';
import { TaskClaims } from './task-claims.ts';
import type { WorkCall } from './work-call.ts';
import { WorkerNode } from './worker-node.ts';

const ignore = (): void => undefined;

/** A worker with eight slots whose stream the test controls. */
class Fixture {
  readonly clock = new VirtualClock();
  readonly frames: WorkRequest[] = [];
  readonly claims = new TaskClaims();
  isFull = false;
  readonly stream = Object.assign(new EventEmitter(), {
    write: (frame: WorkRequest): boolean => this.frames.push(frame) > 0 && !this.isFull,
  });
  readonly node = new WorkerNode({
    hello: { incarnation: 'i', node_group: 'g', work_threads: 8 },
    predecessors: () => [],
    owners: {
      ownerOf: () => 'a:1',
      recordOwner: ignore,
      forgetOwner: ignore,
      recordUnreachable: ignore,
      onChange: () => ({ close: ignore }),
      close: ignore,
    },
    results: noResultStore,
    lines: new MemoryLines(1_000),
    open: () => ({ stream: this.stream as unknown as WorkCall['stream'], close: ignore }),
    claims: this.claims,
    post: ignore,
    clock: this.clock,
    log: silentLogger,
  });

  constructor() {
    this.stream.emit('data', { welcome: { grace: 15_000, ping_interval: 3_600_000 } });
    this.stream.emit('data', { owns: { store_id: 's', partitions: [{ partition: 0, epoch: 1 }], question: 1 } });
  }

  get results(): unknown[] {
    return this.frames.flatMap(({ results }) => results?.results ?? []);
  }

  get granted(): unknown {
    return this.frames.findLast(({ slots }) => slots)?.slots?.granted;
  }

  sendTasks(...ids: string[]): void {
    const tasks = ids.map((id) => ({ instance_id: id, attempt: 1, partition: 0, epoch: 1, job: Buffer.alloc(0) }));
    this.stream.emit('data', { tasks: { tasks, first_acked: 0, last_acked: 0 } });
  }
}

describe('a worker that stops', () => {
  it('waits with a result until it has left a frozen gateway and reached another', async () => {
    const fixture = new Fixture();
    const { node, stream, frames, clock } = fixture;
    const welcome = { grace: 15_000, ping_interval: 2_000 };
    fixture.sendTasks('a');
    void leave(node, checkOptions({ trackers: ['a:1'], nodeGroup: 'g', runners: ignore, graceMs: 1 }), clock);
    // The run gets its result, and the gateway sends its last frame.
    await clock.advance(3_001);
    expect(fixture.results).toHaveLength(1);
    stream.emit('data', { welcome });
    // Three missed pings, and three more picks of the frozen gateway.
    await clock.advance(9_500);
    frames.length = 0;
    stream.emit('data', { welcome });
    stream.emit('data', { owns: { store_id: 's', partitions: [{ partition: 0, epoch: 1 }], question: 1 } });
    await clock.advance(100);
    expect(fixture.results).toMatchObject([{ instance_id: 'a' }]);
  });

  it('announces that before its interrupted runs, also if its stream was full', () => {
    const fixture = new Fixture();
    const { node, stream, frames } = fixture;
    fixture.sendTasks('a');
    fixture.isFull = true;
    stream.emit('data', { ping: { nonce: 1 } });
    frames.length = 0;
    node.stopTaking();
    node.pump();
    node.giveUpRunning('stopped');
    fixture.isFull = false;
    stream.emit('drain');
    expect(frames).toMatchObject([{ slots: { leaving: true } }, { results: { results: [{ instance_id: 'a' }] } }]);
  });
});

describe('a worker whose runners are blocked', () => {
  const eight = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];

  it('says so, and then returns the tasks that have not begun, which can no longer begin', async () => {
    const fixture = new Fixture();
    const { claims, clock, frames } = fixture;
    fixture.sendTasks('a', 'b');
    claims.begin(1);
    await clock.advance(2_000);
    expect(frames.at(-1)).toMatchObject({ pong: { blocked: 1_500 } });
    await clock.advance(3_000);
    // An older tracker uses up its credits.
    fixture.sendTasks('c');
    await clock.advance(500);
    expect(fixture.results).toMatchObject(
      ['b', 'c'].map((id) => ({ instance_id: id, outcome: 'ATTEMPT_OUTCOME_INTERRUPTED', started_at: 0 })),
    );
    fixture.sendTasks('d');
    expect([2, 3, 4].map((handle) => claims.begin(handle))).toEqual([false, false, true]);
  });

  it('keeps its tasks while one after the other begins', async () => {
    const fixture = new Fixture();
    fixture.sendTasks(...eight);
    for (let handle = 1; handle <= 8; handle++) {
      expect(fixture.claims.begin(handle)).toBe(true);
      await fixture.clock.advance(2_000);
    }
  });

  it('grants no slots meanwhile, and afterwards in steps', async () => {
    const fixture = new Fixture();
    fixture.sendTasks(...eight);
    await fixture.clock.advance(10_000);
    const grants = [fixture.granted];
    for (let answers = 0; answers < 3; answers++) {
      fixture.node.take({ kind: 'alive' });
      fixture.node.pump();
      grants.push(fixture.granted);
    }
    expect(grants).toEqual([8, 9, 12, 16]);
  });

  it.each([2 ** 31, 2 ** 32])('tells begun tasks from returned ones around task number %d', (edge) => {
    const claims = new TaskClaims();
    claims.shared[0] = edge - 2;
    expect(claims.begin(edge - 1)).toBe(true);
    expect(claims.withdraw(edge + 1)).toEqual([edge, edge + 1]);
    expect([0, 1, 2].map((more) => claims.begin(edge + more))).toEqual([false, false, true]);
  });
});
