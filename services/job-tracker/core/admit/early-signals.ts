import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { runsAround } from '../queue/runs-around.ts';

/**
 * Returns the signal that a part waits for, if a run around it has that signal already. `features/waiting/pass-signals.ts` passes on
 * those that come later.
 */
export async function earlySignal(
  store: WithStatus<'findInstance'>,
  { wait, parent, node_group: group }: Job__Output,
): Promise<string | undefined> {
  if (!parent || !wait?.signal) return undefined;
  const runs = await runsAround(store, parent.instance_id);
  if (runs[0]?.nodeGroup !== group) return undefined;
  return runs.find(({ runState }) => Object.hasOwn(runState?.signals ?? {}, wait.signal))?.runState?.signals[
    wait.signal
  ];
}
