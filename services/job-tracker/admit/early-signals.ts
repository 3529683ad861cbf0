import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { WithStatus } from '../store/status-store.js';

/**
 * Returns the signal that a part waits for, if a run around it has that signal already. `manage/run-state.ts` passes on
 * those that come later.
 */
export async function earlySignal(
  store: WithStatus<'findInstance'>,
  { wait, parent, node_group: group }: Job__Output,
): Promise<string | undefined> {
  for (let id = parent?.instance_id; id && wait?.signal;) {
    const run = await store.status.findInstance({ id });
    if (run?.nodeGroup !== group) break;
    const signals = run.runState?.signals ?? {};
    if (Object.hasOwn(signals, wait.signal)) return signals[wait.signal];
    id = run.parent;
  }
  return undefined;
}
