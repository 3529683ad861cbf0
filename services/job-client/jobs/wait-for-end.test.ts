import { EventEmitter } from 'node:events';
import { status } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import type { WatchEndsRequest__Output } from '../../../shared/grpc/generated/lts/v1/WatchEndsRequest.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { gatewayRouter } from '../discover/router.ts';
import { EndStream } from './end-stream.ts';
import { EndWaiter } from './wait-for-end.ts';

/** A node that answers polls after 100 ms, and whose streams send only what a test emits. */
class Node {
  readonly clock = new VirtualClock();
  readonly calls: EventEmitter[] = [];
  readonly watched = new Set<string>();
  readonly ended = new Set<string>();
  readonly answered: string[] = [];
  readonly polls = { open: 0, peak: 0 };
  readonly #clients = { ends: new EndStream(() => this.#open() as never, this.clock), send: this.#poll.bind(this) };
  readonly waiter = new EndWaiter({
    clock: this.clock,
    router: gatewayRouter('node:1'),
    clients: { at: () => this.#clients } as never,
  });

  async waitFor(count: number): Promise<void> {
    for (let i = 0; i < count; i++)
      void this.waiter
        .end({ id: `run-${i}`, nodeGroup: 'g', isStored: false }, new AbortController().signal)
        .then(({ instance_id: id }) => this.answered.push(id));
    await this.clock.advance(1);
  }

  #open(): EventEmitter {
    const write = ({ runs }: WatchEndsRequest__Output): void =>
      runs.forEach((run) => this.watched.add(run.instance_id));
    const call = Object.assign(new EventEmitter(), { write, cancel: () => this.watched.clear() });
    this.calls.push(call);
    return call;
  }

  async #poll({ request: { instance_id } }: { request: { instance_id: string } }): Promise<object> {
    this.polls.peak = Math.max(this.polls.peak, ++this.polls.open);
    await this.clock.sleep(100);
    this.polls.open--;
    const end = this.ended.has(instance_id) && { ended_at: 1, state: 'INSTANCE_STATE_SUCCEEDED' };
    return { instance: { instance_id, job: { node_group: 'g' }, ...end } };
  }
}

it('keeps a stream that has heartbeats, and leaves one that has gone silent', async () => {
  const node = new Node();
  await node.waitFor(1);
  for (let i = 0; i < 10; i++) {
    await node.clock.advance(15_000);
    node.calls[0]?.emit('data', { instances: [], refusals: [] });
  }
  expect(node.polls.peak).toBe(0);
  node.ended.add('run-0');
  await node.clock.advance(46_000);
  expect(node.answered).toEqual(['run-0']);
});

it('moves the waits of a broken stream to the next one without a flood of polls', async () => {
  const node = new Node();
  await node.waitFor(500);
  node.calls[0]?.emit('error', { code: status.UNAVAILABLE });
  await node.clock.advance(3_000);
  expect([node.polls.peak, node.watched.size]).toEqual([100, 500]);
});
