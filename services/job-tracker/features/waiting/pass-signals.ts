import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import type { SendMessage } from '../../store/journal-store.ts';
import { liveStates } from '../../../../shared/job/run-states.ts';
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Admission } from '../../core/admit/admission.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { CommitPipeline } from '../../core/queue/commit-pipeline.ts';
import type { FollowCommits } from '../../core/queue/follow-commits.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import { partPages } from '../../core/queue/part-pages.ts';
import { jobOfProxy } from '../../core/queue/proxies.ts';
import { ownsParts } from '../../core/queue/running-parts.ts';
import type { Rest } from '../../store/key-store.ts';
import type { Save, See, Signal, SignalOutcome } from '../../store/run-state-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import type { OutcomeOf } from '../../store/transitions.ts';
import type { Cancellation } from '../../core/complete/cancellation.ts';

/*
 * A signal is stored in its run, and then from the outside in: in the waits for it, and in the steps, shards and parts that
 * have begun, which wakes those that sleep. Whatever begins later reads it from the runs around it (`admit/early-signals.ts`,
 * `dispatch/task-signals.ts`). Each write can be repeated, so a caller that gets an error sends the signal again.
 */

interface NamedSignal extends Pick<Signal, 'name' | 'value'> {
  /** Whether its run had no room for it, so that only waits of its group may take it. */
  isForWaits?: boolean;
}

type RunName = Pick<InstanceRow, 'id' | 'nodeGroup'>;

/** For a step in another group: a signal or a cancel. For an enclosing run: the signals that were seen, or how long its key rests. */
export type SignalChange = RunName &
  ({ signal: NamedSignal } | { cancel: true } | { seen: string[] } | { rest: Pick<Rest, 'key' | 'until'> });

export interface PassDeps {
  store: WithStatus<'findInstance' | 'listByIds'>;
  ownership: Pick<Ownership, 'require'>;
  groups: Pick<OwnedGroups, 'executions'>;
  pipeline: CommitPipeline;
  follow: FollowCommits;
  admission: Pick<Admission, 'waitsAdmitted'>;
  cancellation: Pick<Cancellation, 'apply'>;
  /** Has the owner of the group apply a change. */
  signalRelay: { send(change: SignalChange): Promise<void> };
  clock: Clock;
}

/** Number of parts that get a signal at the same time. */
const partsAtOnce = 50;

/** Applies a change to a run of an owned group. */
export async function applySignalChange(deps: PassDeps, change: SignalChange): Promise<unknown> {
  const { id, nodeGroup } = change;
  const partition = deps.ownership.require(nodeGroup);
  if ('seen' in change) return commit(deps, { kind: 'see', partition, nodeGroup, id, names: change.seen });
  if ('rest' in change) return commit(deps, { kind: 'rest', partition, nodeGroup, ...change.rest });
  if ('cancel' in change)
    return deps.cancellation.apply({ kind: 'cancel', partition, nodeGroup, id, at: deps.clock.now() });
  const run = await deps.store.status.findInstance({ id });
  return run?.nodeGroup === nodeGroup && give(deps, run, change.signal);
}

/** Gives a signal to the live parts of a run, at any depth. Returns whether a wait of its group has it now. */
export async function passOn(deps: PassDeps, run: InstanceRow, signal: NamedSignal): Promise<boolean> {
  await deps.admission.waitsAdmitted();
  const isWorkflow = run.type === builtInTypes.workflow;
  const step =
    isWorkflow && run.parent !== undefined
      ? jobOfProxy(await deps.store.status.findInstance({ id: run.id }))
      : undefined;
  if (step !== undefined && !signal.isForWaits) await deps.signalRelay.send({ ...step, signal });
  let isTaken = false;
  for await (const parts of partPages(deps.store, run, liveStates))
    for (let at = 0; at < parts.length; at += partsAtOnce) {
      const given = parts.slice(at, at + partsAtOnce).map((part) => give(deps, part, signal));
      if ((await Promise.all(given)).includes(true)) isTaken = true;
    }
  return isTaken;
}

async function give(deps: PassDeps, run: InstanceRow, signal: NamedSignal): Promise<boolean> {
  if (run.type === builtInTypes.wait) {
    if ((await readJobOf(deps, run)).wait?.signal !== signal.name) return false;
    const { result, value } = await storeSignal(deps, run, { ...signal, endsWait: true });
    return result === 'woke' || value === signal.value;
  }
  if (run.attempts === 0) return false;
  if (!signal.isForWaits) await storeSignal(deps, run, { ...signal, endsWait: false });
  return ownsParts({ policy: run }) && passOn(deps, run, signal);
}

async function readJobOf({ store }: PassDeps, { id }: RunName): Promise<ReturnType<typeof readGivenFields>> {
  return readGivenFields((await store.status.findInstance({ id }))?.job ?? Buffer.alloc(0));
}

/** Commits a signal, and lets a run that it wakes become ready. */
export async function storeSignal(
  deps: PassDeps,
  { id, nodeGroup }: RunName,
  signal: NamedSignal & Pick<Signal, 'endsWait'>,
): Promise<SignalOutcome> {
  const [partition, at] = [deps.ownership.require(nodeGroup), deps.clock.now()];
  const outcome = await commit(deps, { kind: 'signal', partition, nodeGroup, id, ...signal, at });
  const execution = deps.groups.executions.get(id);
  if (execution !== undefined) execution.hasSignals = true;
  if (outcome.result === 'woke') deps.follow.woke(partition, at);
  return outcome;
}

export function commit<T extends Save | Signal | SendMessage | See | Rest>(
  { pipeline }: Pick<PassDeps, 'pipeline'>,
  t: T,
): Promise<OutcomeOf<T>> {
  const chunks = (t.kind === 'save' && t.journal?.chunks) || [];
  const bytes = chunks.reduce(
    (sum, each) => sum + each.records.length + each.results.length,
    ('value' in t ? t.value.length : 0) + 256,
  );
  return new Promise((resolve, reject) =>
    pipeline.add(t, (outcome, error) => (error === undefined ? resolve(outcome) : reject(error)), bytes),
  );
}
