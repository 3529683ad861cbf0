import type { FeedItem } from '../../../shared/feed/feed-item.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { FollowFeedOptions } from '../feeds/follow-feed.ts';
import type { CancelledJobs, JobClient } from '../job-client.ts';
import type { RunOptions } from './run-job.ts';

/** The calls on the run of a submit. They are methods of its reply, so a copy by spread or JSON has only the fields. */
export declare class RunMethods<Result> {
  /**
   * Waits until the run has SUCCEEDED, and returns the value of its type's `result` schema, or without one the runner's
   * result as text. Rejects as `client.wait` does.
   */
  result(options?: RunOptions): Promise<unknown extends Result ? string : Result>;
  /** Cancels the run, as `client.cancel` does. */
  cancel(options?: { skip_handlers?: boolean | undefined }): Promise<CancelledJobs>;
  /** Stores a signal in the run, as `client.signal` does. */
  signal(name: string, value?: unknown): Promise<void>;
  /** Yields what the run emits, as `client.followFeed` does. */
  feed<Value = unknown>(options?: FollowFeedOptions): AsyncGenerator<FeedItem<Value>>;
}

type Calls = Pick<JobClient, 'wait' | 'cancel' | 'signal' | 'followFeed'>;

class SubmittedRun implements RunMethods<unknown> {
  declare readonly instance_id: string;
  readonly #client: Calls;
  readonly #group: string;

  constructor(client: Calls, group: string) {
    this.#client = client;
    this.#group = group;
  }

  async result(options?: RunOptions): Promise<string> {
    const run = await this.#client.wait(this, options);
    return ('result' in run ? run.result : run.message) as string;
  }

  cancel(options?: { skip_handlers?: boolean | undefined }): Promise<CancelledJobs> {
    // The group finds a job that is still in the FailStore.
    return this.#client.cancel({ ...options, instance_id: this.instance_id, node_group: this.#group });
  }

  async signal(name: string, value?: unknown): Promise<void> {
    await this.#client.signal(this, name, value);
  }

  feed<Value>(options?: FollowFeedOptions): AsyncGenerator<FeedItem<Value>> {
    return this.#client.followFeed(this, options);
  }
}

/** Returns the reply to a submit with the methods of its run. */
export function withRunMethods(
  client: Calls,
  group: string,
  reply: SubmitResult__Output,
): SubmitResult__Output & RunMethods<unknown> {
  return Object.assign(new SubmittedRun(client, group), reply);
}
