/* The root run as a run passes it on. */
import type { RootRun } from '../grpc/generated/lts/v1/RootRun.ts';

/** Returns the number of enclosing runs that have a key. Undefined if a worker of 0.25.0 has passed the root on below a key. */
export function keyDepthOf(root: RootRun | null | undefined): number | undefined {
  return root?.under_key ? root.key_depth : 0;
}

/** Returns it for steps, and for parts that are jobs. They are one level deeper if their run has a key. */
export function rootForJobs(root: RootRun, limitKey: string | undefined): RootRun {
  const depth = keyDepthOf(root);
  return limitKey && depth !== undefined ? { ...root, under_key: true, key_depth: depth + 1 } : root;
}

/** Returns it for other parts. Workers and trackers of all releases must give such a part the same bytes. */
export function rootForPlainParts({ under_key: _isUnderKey, key_depth: _depth, ...root }: RootRun): RootRun {
  return root;
}
