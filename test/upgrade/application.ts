import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Library from '../../services/job-client/index.ts';
import { systemClock } from '../../shared/time/clock.ts';
import type { Release } from './release.ts';
import { groups } from './rolling-cluster.ts';

/** The steps of `workflow`, which their runs name as the payload. */
export const stepNames = ['load', 'bill', 'mail', 'close'] as const;

const step = (name: string, after: string[], more: object = {}): object => ({
  name,
  after,
  job: { type: 'witness', payload: name, ...more },
});

/** A diamond with one branch in the other group. */
export const workflow = {
  steps: [
    step('load', []),
    step('bill', ['load']),
    step('mail', ['load'], { node_group: 'other' }),
    step('close', ['bill', 'mail']),
  ],
} as Library.NewJob['workflow'] & object;

/** Number of jobs without a result at which the applications pause, so that a busy machine builds no endless backlog. */
const maxOpenJobs = 100;

/** The record of all submits and results of the applications. */
export class Ledger {
  /** Instance ids by task, of the submits that were acknowledged. */
  readonly acked = new Map<string, string>();
  readonly failures: string[] = [];
  /** States of the received results, by instance id. */
  readonly results = new Map<string, string>();
  submitted = 0;
}

/** Submits ten jobs a second with the client library of a release, one in twenty a workflow. The group `accounts` takes the results. */
export class Application {
  readonly client: Library.JobClient;
  /** Number of its acknowledged submits. */
  acked = 0;
  readonly #receiver: Library.JobClient;
  readonly #ledger: Ledger;
  readonly #submitting: Promise<void>;
  #stopped = false;

  private constructor(client: Library.JobClient, receiver: Library.JobClient, ledger: Ledger) {
    this.#receiver = receiver;
    this.client = client;
    this.#ledger = ledger;
    receiver.onResult(({ instance_id, state }) => void ledger.results.set(instance_id, state));
    this.#submitting = this.#submitAll();
  }

  static async start(
    release: Release,
    way: Library.JobClientOptions,
    access: { shop: string; accounts: string },
    ledger: Ledger,
  ): Promise<Application> {
    const path = join(release.root, 'dist/services/job-client/index.js');
    const { JobClient } = (await import(pathToFileURL(path).href)) as typeof Library;
    // A busy machine needs longer than the default to restart a gateway.
    const client = new JobClient({ ...way, access: access.shop, submitTimeout: 60_000 });
    return new Application(client, new JobClient({ ...way, access: access.accounts, nodeGroup: 'accounts' }), ledger);
  }

  /** Stops submitting, and resolves when all submits have their replies. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#submitting;
  }

  async close(): Promise<void> {
    await this.stop();
    await Promise.all([this.client.close(), this.#receiver.close()]);
  }

  async #submitAll(): Promise<void> {
    const replies: Promise<void>[] = [];
    for (; !this.#stopped; await systemClock.sleep(100))
      if (this.#ledger.submitted - this.#ledger.results.size < maxOpenJobs)
        replies.push(this.#submit(++this.#ledger.submitted));
    await Promise.all(replies);
  }

  async #submit(number: number): Promise<void> {
    const job =
      number % 20 === 0
        ? { task_id: `flow-${number}`, node_group: 'work', workflow }
        : { task_id: `job-${number}`, node_group: groups[number % 2] ?? '', type: 'witness' };
    try {
      const { instance_id } = await this.client.submit({
        ...job,
        need_feedback: true,
        submit_node_group: 'accounts',
      });
      this.#ledger.acked.set(job.task_id, instance_id);
      this.acked++;
    } catch (error) {
      this.#ledger.failures.push(`${job.task_id}: ${String(error)}`);
    }
  }
}
