import type { Subscription } from '../../../shared/registry/registry.ts';
import type { Router } from '../discover/router.ts';
import { FeedbackStream, type FeedbackStreamDeps } from './feedback-stream.ts';

export interface ReceiverDeps extends FeedbackStreamDeps {
  router: Router;
}

/**
 * A receiver of results. It has a stream to every live tracker, because each owner delivers the results of its
 * partitions.
 */
export class FeedbackStreams {
  readonly #deps: ReceiverDeps;
  readonly #streams = new Map<string, FeedbackStream>();
  readonly #subscription: Subscription;
  #known = '';

  constructor(deps: ReceiverDeps) {
    this.#deps = deps;
    this.#subscription = deps.router.onChange(() => this.#follow());
    this.#follow();
  }

  /** Leaves all trackers; resolves as FeedbackStream.close does. */
  async close(): Promise<void> {
    this.#subscription.close();
    const left = [...this.#streams.values()].map((stream) => stream.close());
    this.#streams.clear();
    await Promise.all(left);
  }

  /** Keeps one stream per live tracker. Reconnects at once only if the cluster map or the connection changed. */
  #follow(): void {
    const { router } = this.#deps;
    const live = new Set(router.live);
    const known = `${router.mapVersion} ${router.connected}`;
    const hasChanged = known !== this.#known;
    this.#known = known;
    for (const [address, stream] of this.#streams) {
      if (live.has(address)) {
        if (hasChanged) stream.reconnectNow();
      } else {
        void stream.close();
        this.#streams.delete(address);
      }
    }
    for (const address of live)
      if (!this.#streams.has(address)) this.#streams.set(address, new FeedbackStream(address, this.#deps));
  }
}
