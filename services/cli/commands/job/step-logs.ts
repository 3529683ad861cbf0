import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import { toLtsError } from '../../../../shared/errors/lts-error.ts';
import { proxiedStep, taskOfStep } from '../../../../shared/workflow/step-elsewhere.ts';
import { listSteps } from '../../../../shared/workflow/list-steps.ts';
import { LogReader } from './log-reader.ts';
import { hasEnded, readInstance } from '../../runs/instances.ts';
import { type Output } from '../../output/output.ts';
import type { Target } from '../../target.ts';

/** Prints the logs of the steps of a workflow, at any depth and in any group, step by step. */
export class StepLogs {
  readonly #target: Target;
  readonly #output: Output;
  readonly #last: number | undefined;
  /** The runs of steps by their ids, with the number of reads since their end. */
  readonly #runs = new Map<string, { reader: LogReader; readsAfterEnd: number }>();

  /** @param last number of lines of each step with which to begin */
  constructor(target: Target, output: Output, last: number | undefined) {
    this.#target = target;
    this.#output = output;
    this.#last = last;
  }

  async printNew(run: Instance__Output, path = ''): Promise<void> {
    const { name = '', job } = proxiedStep(run.job ?? {}) ?? {};
    if (job) {
      const there = { instance_id: '', node_group: job.node_group ?? '', task_id: taskOfStep(run.parent, name) };
      return this.#print(there, path || name);
    }
    for (const step of await listSteps((request) => this.#target.call('AdminService/ListInstances', request), run)) {
      // The last lines may be stored after the end.
      if (step.instance_id === '' || (this.#runs.get(step.instance_id)?.readsAfterEnd ?? 0) > 1) continue;
      await this.#print(
        { instance_id: step.instance_id, node_group: '', task_id: '' },
        path ? `${path}/${step.name}` : step.name,
      );
    }
  }

  async #print(name: Parameters<typeof readInstance>[1], path: string): Promise<void> {
    try {
      const run = await readInstance(this.#target, name);
      let known = this.#runs.get(run.instance_id);
      if (known === undefined) {
        known = { reader: new LogReader(run.instance_id, 0, this.#target, this.#output, path), readsAfterEnd: 0 };
        this.#runs.set(run.instance_id, known);
        if (this.#last !== undefined) await known.reader.skipTo(this.#last);
      }
      await known.reader.printNew();
      await this.printNew(run, path);
      if (hasEnded(run)) known.readsAfterEnd++;
    } catch (error) {
      // The job in another group may not exist, or be closed to the caller. The log of its step names it.
      if (!['INSTANCE_NOT_FOUND', 'NOT_PERMITTED'].includes(toLtsError(error).reason)) throw error;
    }
  }
}
