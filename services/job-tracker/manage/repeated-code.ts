import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { isCut } from '../queue/cut-hooks.js';
import { wasCutInWork } from '../queue/done-work.js';
import { hasParts, partPages } from '../queue/part-pages.js';
import { numberForm } from '../store/part-id.js';
import type { InstanceRow, WithStatus } from '../store/status-store.js';

/** Returns a warning if the retry of the failed work of an at-most-once run calls code again that has not failed itself. */
export async function repeatedCode(
  store: WithStatus<'listAttempts' | 'listByIds'>,
  row: InstanceRow,
  job: Job__Output,
  isDurable: boolean,
): Promise<string | undefined> {
  if (job.on_worker_loss !== 'ON_WORKER_LOSS_FAIL' || job.workflow) return undefined;
  if (isDurable) {
    const last = (await store.status.listAttempts(row.id)).at(-1);
    return last && isCut(last) ? 'a durable step that was cut off runs again, with the same key' : undefined;
  }
  if (await wasCutInWork(store, row)) return 'its runner was cut off and may have done its work, but is called again';
  if (!job.sharding)
    return (await hasParts(store, row))
      ? 'its runner is called again, and repeats its work outside of parts'
      : undefined;
  if (!row.hookMark?.hasBegun) return undefined;
  for await (const parts of partPages(store, row))
    if (parts.some(({ taskId }) => !numberForm.test(taskId)))
      return 'its hook after is called again, and repeats its work outside of parts';
  return undefined;
}
