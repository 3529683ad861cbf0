/*
 * Stored runs that only a worker of 0.25.0 can finish: those that depend on `waitForParts`, or have parts without names.
 * They fail before they add anything, and keep their data for that worker.
 */
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { type Journal, partsWaitPrefix } from '../../../shared/workflow/journal.ts';
import { partIdOf } from '../../../shared/workflow/part-id.ts';
import type { DecodedJob } from '../run/decoded-job.ts';
import type { JobContext } from '../run/job-context.ts';
import { DoNotRetry } from '../run/outcome.ts';
import { earlierRuns, findInstance } from './find-instance.ts';

const upgradeStep =
  'retry this run with --only-failed on a worker of 0.25.0 with its former code, as "What you must do" of 0.26.0 in the changelog says';

/** Returns the error of a run with a replay mark or a stored wait. */
export function storedWaitError(): DoNotRetry {
  return new DoNotRetry(`the stored state of this run needs waitForParts, which is removed; ${upgradeStep}`);
}

/** Throws if a whole journal has a `waitForParts`, inside or outside of a step. */
export function refuseStoredWaits({ entries, unconfirmed }: Journal): void {
  if (unconfirmed?.length || entries.some(({ name, phase }) => phase || name.startsWith(partsWaitPrefix)))
    throw storedWaitError();
}

/**
 * Throws if an earlier attempt or a repeated run has added parts without names. Named parts would do their work again.
 *
 * @param hasOwn whether an earlier attempt of this run may have added parts
 */
export async function refuseUnnamedParts(context: JobContext, hasOwn: boolean): Promise<void> {
  const { isPart, repeats, nodeGroup, fields } = context.job as DecodedJob;
  const runIds = hasOwn ? [(isPart && fields.parent?.instance_id) || context.instanceId] : [];
  for await (const run of earlierRuns(context, { repeats, node_group: nodeGroup })) runIds.push(run.instance_id);
  for (const runId of runIds) {
    const name = await (isPart ? unnamedOfPart(context, runId) : unnamedOfRun(context, runId));
    if (name !== undefined)
      throw new DoNotRetry(`part ${name} of run ${runId} has only its position as its name; ${upgradeStep}`);
  }
}

/** Batches, durable runs and today's `addParts` give each part an origin, and all of them require names. */
function mayBeUnnamed({ job }: Instance__Output): boolean {
  return !job?.parent?.origin;
}

/** Returns the name of a part that is a position among the parts of its adder, such as 3 or `north.3`. */
async function unnamedOfRun({ parts }: JobContext, instanceId: string): Promise<string | undefined> {
  const options = { instanceId, withJobs: true, byArrival: true };
  // The newest part spares all other runs a full listing.
  for await (const newest of parts.list([], { ...options, pageSize: 1 })) {
    if (!mayBeUnnamed(newest)) return undefined;
    break;
  }
  const counts = new Map<string, number>();
  const lowest = new Map<string, { name: string; position: number }>();
  for await (const part of parts.list([], options)) {
    const [name, adder] = [part.job?.task_id ?? '', part.job?.parent?.added_by ?? ''];
    counts.set(adder, (counts.get(adder) ?? 0) + 1);
    const [, adderName, digits] = /^(?:(.+)\.)?([1-9]\d*)$/s.exec(name) ?? [];
    const isPosition = digits !== undefined && adder === (adderName ? partIdOf(instanceId, adderName) : '');
    if (!isPosition || part.job?.shard || !mayBeUnnamed(part)) continue;
    if (Number(digits) < (lowest.get(adder)?.position ?? Infinity))
      lowest.set(adder, { name, position: Number(digits) });
  }
  return [...lowest].find(([adder, { position }]) => position <= (counts.get(adder) ?? 0))?.[1].name;
}

/** Looks only for the first part of this adder, since a run may have thousands of adders. */
async function unnamedOfPart({ calls, signal, job }: JobContext, runId: string): Promise<string | undefined> {
  const name = `${job.taskId}.1`;
  const first = await findInstance(calls, signal, { instance_id: partIdOf(runId, name), node_group: job.nodeGroup });
  return first?.job?.parent?.added_by && mayBeUnnamed(first) ? name : undefined;
}
