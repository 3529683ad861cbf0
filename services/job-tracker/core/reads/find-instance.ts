import { invalidField, LtsError, toLtsError } from '../../../../shared/errors/lts-error.ts';
import { isSchedule } from '../../../../shared/job/check-schedule.ts';
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import { shownState } from '../queue/stored-journal.ts';
import { FailureStates } from './repairs/failure-states.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { GetInstanceRequest__Output } from '../../../../shared/grpc/generated/lts/v1/GetInstanceRequest.ts';
import type { GetInstanceResponse } from '../../../../shared/grpc/generated/lts/v1/GetInstanceResponse.ts';
import { isId } from '../../../../shared/ids.ts';
import { groupForm } from '../../../../shared/job/job-names.ts';
import { isTaskId } from '../../../../shared/job/names/name-rule.ts';
import { type Clock, realMonotonic } from '../../../../shared/time/clock.ts';
import { leftOutAtWait } from '../history/left-out-parts.ts';
import type { Ownership } from '../ownership/ownership.ts';
import { rerunIdOf } from '../../store/rerun-id.ts';
import { isFinal } from '../../store/instance-state.ts';
import type { OwnedGroups } from '../queue/owned-groups.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { toInstance, withoutPayload } from './instance-views.ts';
import type { RunEnds } from './run-ends.ts';
import type { Searches } from './searches.ts';
import { partCountsOf } from '../admit/parts/part-counts.ts';
import { stepCountsOf } from './step-counts.ts';
import { runPages } from '../../store/find-runs.ts';
import { liveStates } from '../../../../shared/job/run-states.ts';
import type { RunSource } from '../../../../shared/grpc/watch-run.ts';
import { pageSize } from '../../../../shared/grpc/pages.ts';
import { linksOf } from './run-links.ts';

/** The name of an instance in a request: its id, or a task whose newest instance is meant. */
export type Target = Pick<GetInstanceRequest__Output, 'instance_id' | 'task_id' | 'node_group'>;

export interface FindDeps {
  store: WithStatus<
    | 'countParts'
    | 'findInstance'
    | 'findSchedule'
    | 'listInstances'
    | 'findJobs'
    | 'listByIds'
    | 'findIgnored'
    | 'findStates'
    | 'listChunks'
  >;
  searches: Searches;
  ownership: Ownership;
  groups: OwnedGroups;
  clock: Clock;
}

export type WaitDeps = FindDeps & { store: WithStatus<'findStates'>; runEnds: Pick<RunEnds, 'watch'> };

/** Returns one instance. With `wait` it returns when the instance has ended. */
export async function getInstance(deps: WaitDeps, request: GetInstanceRequest__Output): Promise<GetInstanceResponse> {
  const { store, groups } = deps;
  const row = await findEnded(deps, request).catch(async (error: unknown) => {
    // A job from a FailStore is awaited until it is found, which an ignored one never is.
    const { instance_id: id, wait } = request;
    if (
      wait > 0 &&
      id !== '' &&
      toLtsError(error).reason === 'INSTANCE_NOT_FOUND' &&
      (await store.status.findIgnored(id))
    )
      throw ignoredDuplicate(id);
    throw error;
  });
  const rerun = row.endedAt > 0 ? await store.status.findInstance({ id: rerunIdOf(row) }) : undefined;
  const instance = toInstance(row, groups);
  Object.assign(instance, (await new FailureStates(store).add([row])).fieldsOf(row));
  if (request.without_payload) withoutPayload(instance);
  else if (row.runState !== undefined && (row.state !== 'SUCCEEDED' || row.unseenSignals || row.runState.checkpoint))
    instance.run_state = {
      ...(await shownState(store, row)),
      unseen_signals: row.unseenSignals ?? [],
      signal_times: row.signalTimes ?? {},
    };
  const steps = request.with_steps && (await stepCountsOf(store, row));
  const parts = request.with_parts && (await partCountsOf(store, groups, row.id));
  const links = request.with_links && (await linksOf(store, row));
  const execution = request.ended_wait > 0 ? groups.executions.get(row.id) : undefined;
  const leftOut = execution && (await leftOutAtWait(store, execution, request.ended_wait));
  return {
    instance: { ...instance, ...steps, ...links, ...(parts && { parts }), retried_as: rerun?.id ?? '' },
    ...(request.with_schedule_stream && (await scheduleStreamOf(store, row))),
    ...(leftOut && { left_out_parts: leftOut.message, left_out_cause: leftOut.endCause ?? 'END_CAUSE_ORDINARY' }),
  };
}

/** Returns the error for a caller that waits for a job which was ignored as a duplicate. */
export function ignoredDuplicate(id: string): LtsError {
  return new LtsError('DUPLICATE_IGNORED', `job ${id} was ignored: another job had its task_id`);
}

async function scheduleStreamOf({ status }: FindDeps['store'], row: InstanceRow): Promise<GetInstanceResponse> {
  const isShard = row.job && readGivenFields(row.job).shard;
  const run = isShard && row.parent ? await status.findInstance({ id: row.parent }) : row;
  const schedule =
    run?.job && isSchedule(readGivenFields(run.job)) && (await status.findSchedule(run.nodeGroup, run.taskId));
  return schedule && schedule.job ? { schedule_stream: readGivenFields(schedule.job).stream ?? {} } : {};
}

/** Returns the runs for the streams that wait for them. */
export function runSource(deps: WaitDeps): RunSource {
  return {
    find: async (id) =>
      withoutPayload(
        toInstance(await findInstance(deps, { instance_id: id, task_id: '', node_group: '' }), deps.groups),
      ),
    watch: (run, done) => deps.runEnds.watch(run, done),
  };
}

/** Poll interval for a run of a group that this tracker does not serve. */
const pollMs = 100;
const maxWaitMs = 10_000;

/** Returns the instance. With `wait` it returns when the instance has ended or the time is up. */
async function findEnded(deps: WaitDeps, request: GetInstanceRequest__Output): Promise<InstanceRow> {
  const { clock } = deps;
  const until = realMonotonic(clock) + pageSize(request.wait, 0, maxWaitMs, 'wait');
  for (;;) {
    const row = await (request.prefer_begun ? findBegun : findInstance)(deps, request);
    // Only the owner knows the progress.
    if (row.state === 'EXECUTING' || row.state === 'CANCELLING') requireNoOtherOwner(deps, row.nodeGroup);
    if (isFinal(row.state) || realMonotonic(clock) >= until) return row;
    await untilEnd(deps, row, until - realMonotonic(clock)).catch(() => clock.sleep(pollMs));
  }
}

/** Resolves when the run has ended or the time is up. Rejects if this tracker would not learn of its end. */
function untilEnd({ runEnds, clock }: WaitDeps, { id, nodeGroup }: InstanceRow, timeoutMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const finish = (end?: unknown): void => {
      for (const each of [wait, timer]) each.cancel();
      if (end instanceof LtsError) reject(end);
      else resolve();
    };
    const wait = runEnds.watch({ instance_id: id, node_group: nodeGroup }, finish);
    const timer = clock.after(timeoutMs, finish);
  });
}

/** Returns the named instance. Throws INSTANCE_NOT_FOUND, and INVALID_ARGUMENT for an invalid name. */
export async function findInstance(
  deps: Pick<FindDeps, 'store' | 'searches' | 'ownership'>,
  request: Target,
): Promise<InstanceRow> {
  const { store, ownership } = deps;
  ownership.requireAccepting();
  checkTarget(request);
  const { instance_id, task_id, node_group } = request;
  const row = await (instance_id === '' ? newestOf(deps, request) : store.status.findInstance({ id: instance_id }));
  if (row !== undefined) return row;
  if (instance_id === '' && (await store.status.findSchedule(node_group, task_id)) !== undefined) {
    throw new LtsError(
      'INSTANCE_NOT_FOUND',
      `task ${task_id} of group ${node_group} is a schedule without a run so far; see "lts schedule get"`,
    );
  }
  const named = instance_id === '' ? `task ${task_id} of group ${node_group}` : `instance ${instance_id}`;
  throw new LtsError(
    'INSTANCE_NOT_FOUND',
    `there is no ${named}; check the id, or it was an ignored duplicate or ended too long ago to be kept (--retention, --retention-size)`,
  );
}

/**
 * Like `findInstance`, but a task means the run that has begun, or else the one behind which its newest run waits. Throws
 * INVALID_ARGUMENT if several have begun.
 */
export async function findBegun(
  deps: Pick<FindDeps, 'store' | 'searches' | 'ownership'>,
  request: Target,
): Promise<InstanceRow> {
  const newest = await findInstance(deps, request);
  const { nodeGroup, taskId, endedAt, blocked, scheduledAt } = newest;
  if (request.instance_id !== '' || endedAt > 0 || (!blocked && scheduledAt === 0)) return newest;
  return deps.searches.run(async () => {
    const begun: string[] = [];
    for await (const rows of runPages(deps.store, { nodeGroup, taskId, states: liveStates })) {
      begun.push(...rows.filter((row) => row.attempts > 0 || (blocked && !row.blocked)).map(({ id }) => id));
      if (begun.length > 1)
        throw new LtsError(
          'INVALID_ARGUMENT',
          `several runs of task ${taskId} have begun, such as ${begun[0]} and ${begun[1]}; name one by its instance id`,
        );
    }
    return (begun[0] && (await deps.store.status.findInstance({ id: begun[0] }))) || newest;
  });
}

/** Returns the newest instance of a task, live or ended. */
export function newestOf(
  { store, searches }: Pick<FindDeps, 'store' | 'searches'>,
  { task_id, node_group }: Target,
): Promise<InstanceRow | undefined> {
  return searches.run(() => store.status.findInstance({ taskId: task_id, nodeGroup: node_group }));
}

/** Throws NOT_OWNER when the group is another tracker's, so that the caller goes there. */
export function requireNoOtherOwner(
  { groups, ownership }: Pick<FindDeps, 'groups' | 'ownership'>,
  nodeGroup: string,
): void {
  if (groups.isOpen(groups.partitionOf(nodeGroup))) return;
  const error = ownership.notOwner(nodeGroup);
  if (error.owner !== undefined && error.owner !== '') throw error;
}

/** Validates the name of an instance. Throws INVALID_ARGUMENT. */
export function checkTarget({ instance_id, task_id, node_group }: Target): void {
  if (instance_id !== '' && !isId(instance_id))
    throw invalidField('instance_id', `instance_id is ${quoted(instance_id)}; use the UUIDv7 that submit gave`);
  if (instance_id === '' && (!isTaskId(task_id) || !groupForm.test(node_group))) {
    throw new LtsError(
      'INVALID_ARGUMENT',
      `task_id is ${quoted(task_id)} and node_group ${quoted(node_group)}; give both as they were submitted, or instance_id`,
    );
  }
}
