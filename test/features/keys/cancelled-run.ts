/** A key with one place, whose run is cancelled while one of its steps is slow to stop. */
import { onTestFinished } from 'vitest';
import type { JobClient, JobInput } from '../../../services/job-client/index.ts';
import { type Runner, TaskTracker } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';

const key = { node_group: 'shop', limit_key: 'customer' };
const run = { node_group: 'shop', task_id: 'order' };
const next = { node_group: 'shop', task_id: 'next' };

const steps = [{ name: 'pay', job: { node_group: 'bank', type: 'slow' } }];
/** Jobs whose slow step runs in the group `bank`. */
export const withStepElsewhere: Partial<JobInput> = { workflow: { steps } };
export const withNestedStep: Partial<JobInput> = { workflow: { steps: [{ name: 'inner', job: withStepElsewhere }] } };

/** The effects if the key is held until the step has ended. */
export const heldUntilStepEnds = ['step began', 'next job waits for the run', 'step ended', 'next job'];

export class CancelledRun {
  readonly effects: string[] = [];
  readonly #client: JobClient;
  readonly #trackers: string[];
  #endStep: () => void = () => undefined;

  constructor(client: JobClient, trackers: string[]) {
    this.#client = client;
    this.#trackers = trackers;
  }

  /** Starts a worker of `shop`, which coordinates the workflows and runs the key's next job. */
  startShopWorker(): Promise<TaskTracker> {
    return this.#startWorker('shop', {
      next: () => void this.effects.push('next job'),
      probe: () => undefined,
      failsAfterAdding: async ({ addParts }) => {
        await addParts([{ name: '1', type: 'slow' }]);
        await eventually(() => this.effects.includes('step began'));
        throw new Error('its retry comes in an hour');
      },
    });
  }

  /** Starts a worker whose step ignores its cancel until `endStep`. */
  async startSlowWorker(nodeGroup = 'bank'): Promise<TaskTracker> {
    const worker = await this.#startWorker(nodeGroup, {
      slow: async () => {
        this.effects.push('step began');
        await new Promise<void>((resolve) => (this.#endStep = resolve));
        this.effects.push('step ended');
      },
    });
    onTestFinished(() => this.#endStep());
    return worker;
  }

  /** Submits the run, and waits until its slow step has begun. */
  async begin(job: Partial<JobInput>): Promise<void> {
    await this.#client.limits.setKey({ ...key, max_running: 1 });
    await this.#client.submit({ ...key, ...run, ...job });
    await eventually(() => this.effects.includes('step began'));
  }

  async submitNext(): Promise<void> {
    await this.#client.submit({ ...key, ...next, type: 'next' });
  }

  async cancel(): Promise<void> {
    await this.#client.cancel(run);
  }

  endStep(): void {
    this.#endStep();
  }

  async untilRunIs(state: string): Promise<void> {
    await eventually(async () => (await this.#client.get(run)).state === `INSTANCE_STATE_${state}`);
  }

  /** Gives the next job its chance, by running a later job without a key. Records it if the run is why that one waits. */
  async probe(): Promise<void> {
    await this.untilRunIs('CANCELLED');
    await this.#client.run({ node_group: 'shop', task_id: 'probe', type: 'probe' });
    const { instance_id } = await this.#client.get(run);
    const explanation = JSON.stringify(await this.#client.explain(next));
    if (explanation.includes(`run ${instance_id} has ended, but keeps its place`))
      this.effects.push('next job waits for the run');
  }

  /** Probes, lets the step end, and returns the effects once the step and the next job have ended. */
  async playToEnd(): Promise<string[]> {
    await this.probe();
    this.endStep();
    await eventually(() => this.effects.includes('step ended') && this.effects.includes('next job'));
    return this.effects;
  }

  async #startWorker(nodeGroup: string, runners: Record<string, Runner>): Promise<TaskTracker> {
    const trackers = this.#trackers;
    const worker = new TaskTracker({ trackers, nodeGroup, runners, dataDir: false, graceMs: 0, stopWaitMs: 3_600_000 });
    onTestFinished(() => worker.drain());
    await worker.start();
    return worker;
  }
}
