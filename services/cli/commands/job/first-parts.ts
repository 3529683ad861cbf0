import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { InstanceState } from '../../../../shared/grpc/generated/lts/v1/InstanceState.ts';
import type { ListInstancesResponse__Output } from '../../../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import { formatRows } from '../../output/columns.ts';
import { readAttempts, stateOf } from '../../runs/instances.ts';
import type { Target } from '../../target.ts';

/** Maximum parts shown for a run. */
const maxShownParts = 20;

const failedStates: InstanceState[] = ['INSTANCE_STATE_FAILED', 'INSTANCE_STATE_LOST', 'INSTANCE_STATE_CANCELLED'];
const runningStates: InstanceState[] = ['INSTANCE_STATE_EXECUTING', 'INSTANCE_STATE_CANCELLING'];

/** Says how many parts of a run are done. Empty if it has none. */
export function partCountText(counts: Instance__Output['parts']): string {
  if (!counts) return '';
  const { total, succeeded, failed, has_more: hasMore } = counts;
  const done = `${succeeded + failed} of ${hasMore ? 'more than ' : ''}${total} done`;
  return failed === 0 ? done : `${done}, ${failed} of them without success`;
}

/** Formats the first parts of a run, failed and running ones first. Returns undefined if it has none. */
export async function firstParts(target: Target, parent: string): Promise<string | undefined> {
  const read = async (states: InstanceState[]): Promise<ListInstancesResponse__Output> =>
    target.call('AdminService/ListInstances', { parent, states, page_size: maxShownParts });
  const newest = await read([]);
  if (newest.instances.length === 0) return undefined;
  const all = [...(await read(failedStates)).instances, ...(await read(runningStates)).instances, ...newest.instances];
  const shown = [...new Map(all.map((part) => [part.instance_id, part])).values()].slice(0, maxShownParts);
  const rest =
    newest.next_page_token === '' && shown.length < maxShownParts ? '' : `\nall: lts job list --parent ${parent}`;
  const rows: (string | number)[][] = [];
  for (const part of shown)
    rows.push([part.job?.task_id ?? '', stateOf(part), part.attempt, await workerOf(target, part), part.message]);
  return `${formatRows({ head: ['part', 'state', 'attempts', 'worker', 'message'], rows })}${rest}`;
}

/** Returns the worker of a part. Lists name it only for running parts; otherwise it comes from the last attempt. */
async function workerOf(target: Target, part: Instance__Output): Promise<string> {
  if (part.task_tracker !== '' || part.attempt === 0) return part.task_tracker;
  const attempts = await readAttempts(target, part.instance_id);
  return attempts.at(-1)?.task_tracker ?? '';
}
