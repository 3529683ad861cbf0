/** A key with one place, whose run fails its first attempt while its part goes on. */
import { onTestFinished } from 'vitest';
import type { JobClient, JobInput } from '../../../services/job-client/index.ts';
import { type Runner, TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';

export const key = { node_group: 'shop', limit_key: 'customer' } as const;
export const run = { node_group: 'shop', task_id: 'order' } as const;
const hourMs = 3_600_000;
const retry = { max_retry_times: 1, retry_policy: { delay: hourMs, jitter: 0 } };

/** The effects if the key is held until the part has ended, and no longer. */
export const heldUntilPartEnds: readonly string[] = ['attempt 1', 'part began', 'part ended', 'next job'];

export class RetryingRun {
  readonly effects: string[] = [];
  readonly #client: JobClient;
  readonly #partMayEnd = Promise.withResolvers<void>();

  constructor(client: JobClient) {
    this.#client = client;
  }

  /** Starts a worker, and gives the key one place. The part ignores a cancel until `endPart`. */
  async startWorker(trackers: string[]): Promise<void> {
    const runners: Record<string, Runner> = {
      order: async ({ addParts, attempt, job, signal }) => {
        this.effects.push(`attempt ${attempt}`);
        await addParts([{ name: '1', type: 'part' }]);
        if (attempt > 1) return;
        await eventually(() => this.effects.includes('part began'));
        if (job.text() === 'hang') await eventually(() => signal.aborted);
        throw new Error('the shop is down');
      },
      // Fails while its part, which is an order, waits for its own retry.
      outer: async ({ runParts }) => {
        const batch = runParts('orders', [{ name: 'inner', type: 'order', as_job: true, ...retry }]);
        await Promise.race([batch, eventually(() => this.effects.includes('part began'))]);
        throw new Error('the shop is down');
      },
      part: async () => {
        this.effects.push('part began');
        await this.#partMayEnd.promise;
        this.effects.push('part ended');
      },
      flaky: ({ attempt }) => {
        if (attempt === 1) throw new Error('the shop is down');
        this.effects.push('older retry');
      },
      next: () => void this.effects.push('next job'),
      probe: () => undefined,
    };
    const worker = new TaskTracker({ trackers, nodeGroup: 'shop', runners, dataDir: false, stopWaitMs: hourMs });
    onTestFinished(async () => {
      this.endPart();
      await worker.drain();
    });
    await worker.start();
    await this.#client.limits.setKey({ ...key, max_running: 1 });
  }

  /** Submits the run, whose retry comes after an hour, and waits until its part has begun. */
  async begin(fields: Partial<JobInput> = {}): Promise<void> {
    await this.#client.submit({ ...key, ...run, type: 'order', ...retry, ...fields });
    await eventually(() => this.effects.includes('part began'));
  }

  async untilBackoff(taskId: string = run.task_id): Promise<void> {
    await eventually(async () => {
      const { state, attempt } = await this.#client.get({ ...run, task_id: taskId });
      return state === 'INSTANCE_STATE_WAITING' && attempt === 1;
    });
  }

  /** Waits until the only part of the run is in its backoff, and returns its id. */
  async partInBackoff(): Promise<string> {
    const { instance_id: parent } = await this.#client.get(run);
    return eventually(async () => {
      const [part] = (await this.#client.list({ node_group: 'shop', parent })).instances;
      return part?.state === 'INSTANCE_STATE_WAITING' && part.instance_id;
    });
  }

  async submitNext(): Promise<void> {
    await this.#client.submit({ ...key, task_id: 'next', type: 'next' });
  }

  /** Gives the jobs of the key their chance, by running a later job without a key. */
  async probe(): Promise<void> {
    await this.#client.run({ node_group: 'shop', task_id: 'probe', type: 'probe' });
  }

  /** Returns why the next job of the key waits. */
  async explainNext(): Promise<string> {
    return JSON.stringify(await this.#client.explain({ node_group: 'shop', task_id: 'next' }));
  }

  endPart(): void {
    this.#partMayEnd.resolve();
  }

  /** Probes, lets the part end, and returns the effects once the part and the next job have ended. */
  async playToEnd(): Promise<string[]> {
    await this.probe();
    this.endPart();
    await eventually(() => this.effects.includes('part ended') && this.effects.includes('next job'));
    return this.effects;
  }
}
