import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { givenFields, submissionFields } from '../../../shared/job/given-fields.ts';
import type { NamedPart, RunnerContext } from '../run/runner.ts';
import { unlessNotFound } from './find-instance.ts';
import type { OwnerCalls } from './owner-calls.ts';
import type { RunParts } from './run-parts.ts';

export type CopyContext = Pick<RunnerContext, 'signal' | 'job'> & { calls: OwnerCalls; parts: RunParts };

/** Fields that a part gets when it is added. */
const addedFields = new Set([
  ...submissionFields,
  'task_id',
  'node_group',
  'parent',
  'root_run',
  'data_period',
  'known_result',
]);

/** Reads a run or part with its payload and its state. */
export async function readWhole(
  { calls, signal, job }: CopyContext,
  id: string,
): Promise<Instance__Output | null | undefined> {
  const request = { instance_id: id, node_group: job.nodeGroup };
  return (await calls.call(signal, 'AdminService/GetInstance', request).catch(unlessNotFound))?.instance;
}

/** The facts of a part that decide whether and when it is copied. */
export interface CopiedPart {
  id: string;
  wait: number;
  origin: string;
  hasSucceeded: boolean;
  /** Id of the part that has added it. Empty if the run itself has. */
  addedBy: string;
}

export function copiedPartOf({ instance_id: id, job, state }: Instance__Output): CopiedPart {
  const { wait_number: wait = 0, origin = '', added_by: addedBy = '' } = job?.parent ?? {};
  return { id, wait, origin, hasSucceeded: state === 'INSTANCE_STATE_SUCCEEDED', addedBy };
}

/** Parts of an earlier run, which a retry adds as they were. */
export class PartCopies {
  /** Consecutive parts of one origin that one wait has covered. Groups and ids begin with the newest. */
  readonly #groups: { wait: number; origin: string; ids: string[] }[] = [];
  /** The waits that have covered a part without success. */
  readonly #failedWaits = new Set<number>();

  /** Takes the parts from the newest on. Those of other parts are not copied, since their adders add them again. */
  take({ id, wait, origin, hasSucceeded, addedBy }: CopiedPart): void {
    if (!hasSucceeded) this.#failedWaits.add(wait);
    if (addedBy) return;
    const group = this.#groups.at(-1);
    if (group?.wait === wait && group.origin === origin) group.ids.push(id);
    else this.#groups.push({ wait, origin, ids: [id] });
  }

  /** Adds them, and waits where the earlier run has between two that run again. Throws if that run is deleted meanwhile. */
  async add(context: CopyContext, earlierId: string): Promise<void> {
    let isAnyRunning = false;
    let lastWait: number | undefined;
    for (const { wait, origin, ids } of this.#groups.toReversed()) {
      if (isAnyRunning && wait !== lastWait && this.#failedWaits.has(wait)) await context.parts.wait();
      await context.parts.addCopies(copiesOf(context, ids.toReversed()), { waitNumber: wait, origin });
      lastWait = wait;
      isAnyRunning ||= this.#failedWaits.has(wait);
    }
    // The retention deletes parts only after their run, so the list was complete.
    if (!(await readWhole(context, earlierId))) throw new Error(`the earlier run ${earlierId} is not kept any more`);
  }
}

async function* copiesOf(context: CopyContext, ids: readonly string[]): AsyncIterable<NamedPart> {
  for (const id of ids) {
    const job = (await readWhole(context, id))?.job;
    if (!job) throw new Error(`part ${id} of the earlier run is not kept any more`);
    const own = Object.entries(givenFields(job)).filter(([name]) => !addedFields.has(name));
    yield { ...Object.fromEntries(own), ext_params: job.ext_params, name: job.task_id };
  }
}
