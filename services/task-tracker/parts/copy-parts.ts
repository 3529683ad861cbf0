import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import { givenFields, submissionFields } from '../../../shared/job/given-fields.js';
import type { PartInput, RunnerContext } from '../run/runner.js';
import { unlessNotFound } from './find-instance.js';
import type { OwnerCalls } from './owner-calls.js';
import type { RunParts } from './run-parts.js';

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

/** Adds parts of an earlier run as they were. Throws if the retention deletes that run meanwhile. */
export async function copyParts(context: CopyContext, earlierId: string, ids: readonly string[]): Promise<void> {
  async function* copies(): AsyncIterable<PartInput> {
    for (const id of ids) {
      const job = (await readWhole(context, id))?.job;
      if (!job) throw new Error(`part ${id} of the earlier run is not kept any more`);
      const own = Object.entries(givenFields(job)).filter(([name]) => !addedFields.has(name));
      yield { ...Object.fromEntries(own), ext_params: job.ext_params, name: job.task_id };
    }
  }
  await context.parts.addCopies(copies());
  // The retention deletes parts only after their run, so the list was complete.
  if (!(await readWhole(context, earlierId))) throw new Error(`the earlier run ${earlierId} is not kept any more`);
}
