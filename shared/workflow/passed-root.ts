/* The root run as a run passes it on. */
import type { RootRun } from '../grpc/generated/lts/v1/RootRun.ts';

/** Returns it for steps, and for parts that are jobs. It tells them of a key around them. */
export function rootForJobs(root: RootRun, limitKey: string | undefined): RootRun {
  return limitKey ? { ...root, under_key: true } : root;
}

/** Returns it for other parts. Workers and trackers of all releases must give such a part the same bytes. */
export function rootForPlainParts({ under_key: _isUnderKey, ...root }: RootRun): RootRun {
  return root;
}
