import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import type { AnyJob } from '../../../../shared/job/job-field.ts';
import { findKeptEnding } from '../../../../shared/workflow/kept-ending.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import { isAbandoned } from '../queue/proxies.ts';
import { runsAround } from '../queue/runs-around.ts';
import type { RunState } from '../../store/run-state-store.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

export interface TaskSignalDeps {
  store: WithStatus<'findInstance' | 'listAttempts'>;
  groups: Pick<OwnedGroups, 'executions'>;
  /** Records that these signals of a run of any group have reached a runner or a wait. */
  see: (run: InstanceRow, names: string[]) => Promise<unknown>;
  /** Cancels a run of any group. */
  cancel: (run: InstanceRow) => Promise<unknown>;
}

/**
 * Returns the state for a task: a runner also gets the signals of the runs around it. Records which signals are seen
 * thereby. Undefined if there are no signals, which mostly needs no read.
 */
export function stateForTask(
  deps: TaskSignalDeps,
  execution: Execution,
  job: Buffer,
  own: RunState | undefined,
): Promise<RunState | undefined> | undefined {
  const { parent, rootTime } = execution.policy;
  const mayInherit =
    parent === undefined
      ? rootTime !== undefined || (execution.type === builtInTypes.workflow && readGivenFields(job).root_run)
      : deps.groups.executions.get(parent)?.hasSignals !== false;
  if (mayInherit || (own !== undefined && Object.keys(own.signals).length > 0))
    return readSignals(deps, execution, job, own);
  execution.hasSignals ??= false;
  return undefined;
}

async function readSignals(
  { store, groups, see, cancel }: TaskSignalDeps,
  { id, type, attempt }: Execution,
  bytes: Buffer,
  own: RunState | undefined,
): Promise<(RunState & { signal_times?: Record<string, number> }) | undefined> {
  const runs = await runsAround(store, id);
  // The cancel of a workflow in another group may still be on its way, or may have died with its tracker.
  if (runs[0] !== undefined && (await isAbandoned(store, runs[0]))) return cancel(runs[0]).then(() => own);
  const signals = Object.fromEntries(
    runs.toReversed().flatMap(({ runState }) => Object.entries(runState?.signals ?? {})),
  );
  if (Object.keys(signals).length === 0) {
    for (const run of runs) {
      const execution = groups.executions.get(run.id);
      if (execution !== undefined) execution.hasSignals ??= false;
    }
    return own;
  }
  const { wait, sharding, known_result: known } = readGivenFields(bytes);
  const isRunner = !type.startsWith('lts.') && !sharding && known === undefined;
  const sees = (name: string, run: InstanceRow): boolean => {
    const isOwn = Object.hasOwn(own?.signals ?? {}, name);
    if (wait) return isOwn || (known !== undefined && name === wait.signal);
    return isRunner && !hasWaitFor(readGivenFields(run.job ?? bytes), name);
  };
  const onlyWaitsForParts = async (): Promise<boolean> =>
    attempt > 1 && findKeptEnding(attempt, await store.status.listAttempts(id)) !== undefined;
  for (const run of runs) {
    const names = run.unseenSignals?.filter((name) => sees(name, run)) ?? [];
    if (names.length > 0 && !(await onlyWaitsForParts())) await see(run, names);
  }
  return isRunner ? { checkpoint: own?.checkpoint ?? '', signals, signal_times: runs[0]?.signalTimes ?? {} } : own;
}

/** Whether a signal is meant for a wait among the steps, also with the suffix of an item. Only that wait can see it. */
function hasWaitFor({ wait, workflow }: AnyJob, name: string): boolean {
  if (wait?.signal) return `${name}.`.startsWith(`${wait.signal}.`);
  return workflow?.steps?.some(({ job }) => job && hasWaitFor(job, name)) ?? false;
}
