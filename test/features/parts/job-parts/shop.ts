/** The tools that the tests of parts with their type's group and key share. */
import type { TestScheduler } from '../../../../services/embedded/testing.ts';
import type { EndedParts } from '../../../../services/task-tracker/index.ts';
import { DoNotRetry } from '../../../../services/task-tracker/index.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import { eventually } from '../../../kit/eventually.ts';

export const task = { task_id: 'month', node_group: 'office' };
export const job = { ...task, type: 'month' };

/** Holds runners until the test lets them go, and notes how many were inside at once. */
export class Turnstile {
  readonly entered: string[] = [];
  readonly #inside: (() => void)[] = [];
  mostAtOnce = 0;

  get count(): number {
    return this.#inside.length;
  }

  pass(name: string): Promise<void> {
    this.entered.push(name);
    return new Promise((resolve) => (this.mostAtOnce = Math.max(this.mostAtOnce, this.#inside.push(resolve))));
  }

  /** Lets the newest runner go, so that the oldest stays to the end. */
  releaseOne(): void {
    this.#inside.pop()?.();
  }

  /** Lets this many runners through, each only when `atOnce` are inside or no further one will come. */
  async releaseAll(total: number, atOnce: number): Promise<void> {
    for (let left = total; left > 0; left--) {
      await eventually(() => this.count >= Math.min(atOnce, left));
      this.releaseOne();
    }
  }
}

export function failUnlessDone({ failed }: EndedParts): void {
  if (failed > 0) throw new DoNotRetry(`${failed} parts failed`);
}

/** Waits for the end of the newest run of the task, in any state. */
export function ended({ client }: TestScheduler, name: object = task): Promise<Instance__Output> {
  return eventually(async () => {
    const run = await client.get(name);
    return run.ended_at > 0 && run;
  });
}

/** Retries the failed work of a run, and waits for the end of the new run. */
export async function repaired(lts: TestScheduler, run: Instance__Output): Promise<Instance__Output> {
  const name = { node_group: run.job?.node_group ?? '', instance_id: run.instance_id };
  const { jobs } = await lts.client.retry({ ...name, only_failed: true });
  return ended(lts, { instance_id: jobs[0]?.new_instance_id });
}

export async function warningsOf(
  { client }: TestScheduler,
  { instance_id }: { instance_id: string },
): Promise<string[]> {
  const lines = await client.logs({ instance_id });
  return lines.filter(({ level }) => level === 'LOG_LEVEL_WARN').map(({ text }) => text);
}
