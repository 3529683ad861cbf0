/*
 * In a retry, a runner may leave out a part that has failed, for example because its query for open work no longer finds it.
 * That may be meant, so it is only logged. But if the part has saved work, the run must not succeed until it is finished.
 */
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import { hasSavedSteps } from '../../../shared/workflow/journal.js';
import { firstOf } from '../report/first-of.js';
import type { JobContext } from '../run/job-context.js';
import { earlierRuns, unlessNotFound } from './find-instance.js';
import { failed as failedStates } from './run-parts.js';

/** Number of failed parts that are followed. Each costs a read before the runner begins. */
const maxOwedParts = 1_000;

/** The failed parts that the runner has not added again, by name. */
export type OwedParts = Map<string, { id: string; isHalfDone: boolean }>;

/** @param hasParts whether an earlier attempt of this run has added parts */
export async function readOwedParts(context: JobContext, repeats: string, hasParts: boolean): Promise<OwedParts> {
  const { parts, job, instanceId: own } = context;
  const runs = hasParts ? [own] : [];
  for await (const run of earlierRuns(context, { repeats, node_group: job.nodeGroup })) runs.unshift(run.instance_id);
  const failed = new Map<string, string>();
  for (const instanceId of runs)
    for await (const part of parts.list(failed.size === 0 ? failedStates : [], { instanceId })) {
      const name = part.job?.task_id ?? '';
      if (instanceId === own || !failedStates.includes(part.state)) failed.delete(name);
      else if (failed.size < maxOwedParts || failed.has(name)) failed.set(name, part.instance_id);
    }
  const owed: OwedParts = new Map();
  for (const [name, id] of failed) {
    let part = await read(context, id);
    // Another part adds this one again.
    if (part?.job?.parent?.added_by) continue;
    while (part?.retried_as) part = await read(context, part.retried_as);
    if (part && part.state !== 'INSTANCE_STATE_SUCCEEDED')
      owed.set(name, { id: part.instance_id, isHalfDone: hasSavedSteps(part.run_state?.checkpoint) });
  }
  return owed;
}

async function read({ calls, signal, job }: JobContext, id: string): Promise<Instance__Output | null | undefined> {
  const request = { instance_id: id, node_group: job.nodeGroup };
  return (await calls.call(signal, 'AdminService/GetInstance', request).catch(unlessNotFound))?.instance;
}

/** Returns a text that names the half-done parts, or the other ones. Undefined if there are none. */
export function describeOwed(owed: OwedParts, isHalfDone: boolean): string | undefined {
  const names = [...owed]
    .filter(([, part]) => part.isHalfDone === isHalfDone)
    .map(([name, { id }]) => `${name} (${id})`);
  if (names.length === 0) return undefined;
  const text = `the runner has not added these ${isHalfDone ? 'half-done' : 'failed'} parts again: ${firstOf(names).join(', ')}`;
  return isHalfDone ? `${text}; finish each with "lts job retry ID --only-failed", then retry this run` : text;
}
