/*
 * In a retry, a runner may leave out a part that has failed, for example because its query for open work no longer finds it.
 * That may be meant, so it is only logged. But if the part has saved work, the run must not succeed until it is finished.
 */
import { createHash } from 'node:crypto';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.js';
import { hasSavedSteps } from '../../../shared/workflow/journal.js';
import { firstOf } from '../report/first-of.js';
import type { JobContext } from '../run/job-context.js';
import { earlierRuns, unlessNotFound } from './find-instance.js';
import { failed as failedStates } from './run-parts.js';

/** Number of failed parts that are followed. Each costs a read before the runner begins. */
const maxOwedParts = 1_000;
/** Names that may be positions, which stand for other work in another run. */
const position = /(^|\.)\d+$/;

interface OwedPart {
  /** Id of its last run, which may be a retry by its own id. */
  id: string;
  content: string;
  isHalfDone: boolean;
  /** Whether another part has added it. */
  isNested: boolean;
}

/** The failed parts of earlier runs that a retry has not added again. */
export class OwedParts {
  readonly #byName: Map<string, OwedPart>;
  readonly #namesByContent = new Map<string, string[]>();
  #hasPositions = false;

  constructor(byName: Map<string, OwedPart>) {
    this.#byName = byName;
    for (const [name, { content }] of byName)
      this.#namesByContent.set(content, [...(this.#namesByContent.get(content) ?? []), name]);
  }

  noteAdded(job: Job, isNamed: boolean): void {
    const { task_id: name = '' } = job;
    if (this.#byName.size === 0) return;
    this.#hasPositions ||= name === '1';
    const isPosition = !isNamed || (this.#hasPositions && position.test(name));
    const content = isPosition ? contentOf(job) : undefined;
    const isInPlace = content === undefined || this.#byName.get(name)?.content === content;
    const same = isInPlace ? name : this.#namesByContent.get(content)?.pop();
    // Without saved work, other content at its position counts as a correction.
    if (same !== undefined || !this.#byName.get(name)?.isHalfDone) this.#byName.delete(same ?? name);
  }

  /** Takes note of the parts that other parts have added. */
  async noteNested(list: () => AsyncIterable<Instance__Output>): Promise<void> {
    if (![...this.#byName.values()].some(({ isNested }) => isNested)) return;
    for await (const { job } of list())
      if (job && this.#byName.get(job.task_id)?.isNested) this.#byName.delete(job.task_id);
  }

  /** Returns the texts that name the half-done parts and the other ones. They are empty if there are none. */
  describe(withNested: boolean): { failure: string; warning: string } {
    const parts = [...this.#byName].filter(([, { isNested }]) => withNested || !isNested);
    const names = (isHalfDone: boolean): string[] =>
      parts.flatMap(([name, part]) => (part.isHalfDone === isHalfDone ? `${name} (${part.id})` : []));
    // Later retries and the tracker find the half-done parts in the failure, so it names all.
    const [halfDone, others] = [names(true).join(', '), firstOf(names(false)).join(', ')];
    const advice = 'finish each with "lts job retry ID --only-failed", then retry this run';
    return {
      failure: halfDone && `the runner has left out half-done parts; ${advice}: ${halfDone}`,
      warning: others && `the runner has not added these failed parts again: ${others}`,
    };
  }
}

/** @param hasParts whether an earlier attempt of this run has added parts */
export async function readOwedParts(context: JobContext, repeats: string, hasParts: boolean): Promise<OwedParts> {
  const owed = new Map<string, OwedPart>();
  for (const [name, id] of await failedParts(context, repeats, hasParts)) {
    let part = await read(context, id);
    const [content, isNested] = [contentOf(part?.job ?? {}), Boolean(part?.job?.parent?.added_by)];
    if (isNested && name.includes('.') && position.test(name)) continue;
    while (part?.retried_as) part = await read(context, part.retried_as);
    if (part && part.state !== 'INSTANCE_STATE_SUCCEEDED')
      owed.set(name, {
        id: part.instance_id,
        content,
        isNested,
        isHalfDone: hasSavedSteps(part.run_state?.checkpoint),
      });
  }
  return new OwedParts(owed);
}

/** Returns the ids of the failed parts whose place no later one has taken, by name. */
async function failedParts(context: JobContext, repeats: string, hasParts: boolean): Promise<Map<string, string>> {
  const { parts, job, instanceId: own } = context;
  const runs = hasParts ? [{ instance_id: own, message: '' }] : [];
  for await (const run of earlierRuns(context, { repeats, node_group: job.nodeGroup })) runs.unshift(run);
  const failed = new Map<string, string>();
  for (const { instance_id: instanceId, message } of runs) {
    const leftOut = new Set([...failed].flatMap(([name, id]) => (message.includes(id) ? name : [])));
    const earlier = [...failed];
    for await (const part of parts.list(failed.size === 0 ? failedStates : [], { instanceId })) {
      const name = part.job?.task_id ?? '';
      // This run has numbered its parts, so it may have the earlier ones under any number.
      if (name === '1')
        for (const [each, id] of earlier)
          if (position.test(each) && !leftOut.has(each) && failed.get(each) === id) failed.delete(each);
      if (leftOut.has(name)) continue;
      if (instanceId === own || !failedStates.includes(part.state)) failed.delete(name);
      else if (failed.size < maxOwedParts || failed.has(name)) failed.set(name, part.instance_id);
    }
  }
  return failed;
}

function contentOf({ type = '', payload = '' }: Job): string {
  return createHash('sha1').update(`${type} `).update(payload).digest('base64');
}

async function read({ calls, signal, job }: JobContext, id: string): Promise<Instance__Output | null | undefined> {
  const request = { instance_id: id, node_group: job.nodeGroup };
  return (await calls.call(signal, 'AdminService/GetInstance', request).catch(unlessNotFound))?.instance;
}
