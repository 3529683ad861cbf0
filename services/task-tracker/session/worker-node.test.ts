import { EventEmitter } from 'node:events';
import { describe, expect, it } from 'vitest';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.js';
import { silentLogger } from '../../../shared/log/logger.js';
import { VirtualClock } from '../../../test/kit/virtual-clock.js';
import { MemoryLines } from '../report/line-store.js';
import { noResultStore } from '../report/result-store.js';
import type { WorkCall } from './work-call.js';
import { WorkerNode } from './worker-node.js';

const ignore = (): void => undefined;

/** A worker with eight slots whose stream the test controls. */
class Fixture {
  readonly clock = new VirtualClock();
  readonly frames: WorkRequest[] = [];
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
    post: ignore,
    clock: this.clock,
    log: silentLogger,
  });

  constructor() {
    this.stream.emit('data', { welcome: { grace: 15_000, ping_interval: 3_600_000 } });
    this.stream.emit('data', { owns: { store_id: 's', partitions: [{ partition: 0, epoch: 1 }], question: 1 } });
  }

  sendTasks(...ids: string[]): void {
    const tasks = ids.map((id) => ({ instance_id: id, attempt: 1, partition: 0, epoch: 1, job: Buffer.alloc(0) }));
    this.stream.emit('data', { tasks: { tasks, first_acked: 0, last_acked: 0 } });
  }
}

describe('a worker that stops', () => {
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
