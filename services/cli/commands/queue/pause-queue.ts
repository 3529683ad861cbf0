import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Queue__Output } from '../../../../shared/grpc/generated/lts/v1/Queue.ts';
import type { SetGroupLimitsRequest } from '../../../../shared/grpc/generated/lts/v1/SetGroupLimitsRequest.ts';
import { inNamespace } from '../../../../shared/namespace/names.ts';
import type { Target } from '../../target.ts';
import { UsageError } from '../../usage-error.ts';
import type { ClientCall, ClientHandler } from '../../command.ts';
import { formatTime } from '../../output/output.ts';
import { printLimits, setLimits } from './limit-queue.ts';
import type { pauseOptions, resumeOptions } from './options.ts';

type Call = ClientCall<{ all: boolean }>;

/** lts queue pause. The limits of the groups stay. */
export const pauseQueue: ClientHandler<ValuesOf<typeof pauseOptions>> = async (call) => {
  const { options, target } = call;
  if (options.type !== undefined && options.for !== undefined)
    throw new UsageError('a type stays paused until "lts queue resume"; leave out --for, or pause the group');
  if (options.type !== undefined) return changeType(call, options.type, true);
  // Without `paused`, a tracker that does not know durations refuses the call.
  const change = options.for === undefined ? { limits: { paused: true } } : { pause_for: options.for };
  const group = namedGroup(call);
  if (group !== undefined) return changeOne(call, group, change);
  if (options.for === undefined)
    throw new UsageError('--all needs a duration, such as --for 1h; "lts queue resume --all" ends it early');
  const groups = new Set((await allQueues(target)).map(({ node_group: name }) => name));
  let token = '';
  do {
    const page = await target.call('ScheduleService/ListSchedules', { page_size: 1_000, page_token: token });
    for (const { job } of page.schedules) if (job) groups.add(job.node_group);
    token = page.next_page_token;
  } while (token !== '');
  return changeAll(call, [...groups], change);
};

/** lts queue resume. */
export const resumeQueue: ClientHandler<ValuesOf<typeof resumeOptions>> = async (call) => {
  if (call.options.type !== undefined) return changeType(call, call.options.type, false);
  const [group, change] = [namedGroup(call), { limits: { paused: false } }];
  if (group !== undefined) return changeOne(call, group, change);
  const paused = (await allQueues(call.target)).filter(({ limits }) => limits?.paused);
  const ending: string[] = [];
  for (const { node_group: name, paused_until: until, paused_by_adoption: isAdopted } of paused)
    if (until || isAdopted) ending.push(name);
    else call.output.message(staysPaused(name));
  return changeAll(call, ending, change);
};

const staysPaused = (group: string): string =>
  `group ${group} was paused without an end, and stays so until "lts queue resume ${group}"`;

/** Returns the group of the argument, or undefined for --all. */
function namedGroup({ args: [name], options, target }: Call): string | undefined {
  if (options.all === (name !== undefined)) throw new UsageError('give either a group or --all');
  return name === undefined ? undefined : inNamespace(target.namespace, name);
}

async function changeType(call: Call, type: string, paused: boolean): Promise<'ok'> {
  const { target, output } = call;
  const group = namedGroup(call);
  if (group === undefined) throw new UsageError('--type needs a group, in place of --all');
  printLimits(output, group, await setLimits(target, group, { types: { [type]: { paused } } }));
  return 'ok';
}

async function changeOne({ target, output }: Call, group: string, change: SetGroupLimitsRequest): Promise<'ok'> {
  const { paused_until: until, ...limits } = await target.call('AdminService/SetGroupLimits', {
    node_group: group,
    ...change,
  });
  printLimits(output, group, limits);
  if (change.pause_for) output.message(until ? `the pause ends at ${formatTime(until)}` : staysPaused(group));
  // The change is stored, so a failed look must not fail the command.
  if (await isUnused(target, group).catch(() => false))
    output.message(`warning: group ${group} has no jobs, workers or schedules; check its name with "lts queue list"`);
  return 'ok';
}

async function changeAll(
  { target, output }: Call,
  groups: readonly string[],
  change: SetGroupLimitsRequest,
): Promise<'ok'> {
  const changed: { node_group: string; paused: boolean; paused_until: number }[] = [];
  try {
    for (const node_group of groups.toSorted()) {
      const { limits, paused_until = 0 } = await target.call('AdminService/SetGroupLimits', { node_group, ...change });
      changed.push({ node_group, paused: limits?.paused === true, paused_until });
      if (change.pause_for && paused_until === 0) output.message(staysPaused(node_group));
    }
  } finally {
    output.data(changed, () => ({
      head: ['group', 'paused', 'until'],
      rows: changed.map((each) => [each.node_group, each.paused ? 'yes' : 'no', formatTime(each.paused_until)]),
    }));
  }
  return 'ok';
}

async function allQueues(target: Target): Promise<Queue__Output[]> {
  const { queues, missing } = await target.call('AdminService/ListQueues', {});
  if (missing.length === 0) return queues;
  throw new LtsError(
    'NO_TRACKER',
    `the groups of ${missing.join(', ')} are not known, so nothing was changed; try again, or ask a gateway`,
  );
}

async function isUnused(target: Target, node_group: string): Promise<boolean> {
  const { queues, missing } = await target.call('AdminService/ListQueues', { node_group });
  if (missing.length > 0 || queues.some((each) => each.waiting + each.ready + each.executing + each.workers > 0))
    return false;
  return (await target.call('ScheduleService/ListSchedules', { node_group, page_size: 1 })).schedules.length === 0;
}
