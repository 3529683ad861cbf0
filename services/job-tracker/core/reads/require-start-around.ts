import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/**
 * Throws NOT_PERMITTED unless the caller may start all workflows around a run. A call that lets the run go on also starts
 * the steps after it.
 */
export async function requireStartAround(
  { store, checkStart }: { store: WithStatus<'findInstance'>; checkStart?: StartCheck | undefined },
  { parent }: Pick<InstanceRow, 'parent'>,
): Promise<void> {
  for (let id = parent; checkStart !== undefined && id !== undefined;) {
    const run = await store.status.findInstance({ id });
    checkStart({ workflow: decodeJob(run?.job ?? Buffer.alloc(0)).workflow });
    id = run?.parent;
  }
}
