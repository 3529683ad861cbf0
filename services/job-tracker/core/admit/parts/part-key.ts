/* Keeps steps and parts deeper than the run that waits for them, whatever root run a worker gives them. */
import { encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { readJob } from '../../../../../shared/job/read-job.ts';
import { keyDepthOf } from '../../../../../shared/workflow/passed-root.ts';
import { depthOfCounter, isStepKey, stepKeyOf } from '../../../store/key-store.ts';
import type { Submission } from '../submission.ts';

/** Returns the stored key of a step or part, from that of its run and its own counter. */
export function keyBelow(runKey: string | undefined, own: string | undefined): string | undefined {
  if (runKey === undefined) return own;
  return own !== undefined && depthOfCounter(own) > depthOfCounter(runKey) ? own : stepKeyOf(own ?? runKey);
}

/**
 * Corrects the depth of a step or part that does not count the key of its run. A worker without a library only copies its
 * root run, and a rerun may have a key that the run of a copied part lacked.
 */
export function withKeyDepth<T extends Pick<Submission, 'job' | 'bytes'>>(part: T, runKey: string | undefined): T {
  const { parent, root_run: root } = part.job;
  if (runKey === undefined || isStepKey(runKey) || !parent?.step || !root) return part;
  const depth = depthOfCounter(runKey) + 1;
  if ((keyDepthOf(root) ?? depth) >= depth) return part;
  const bytes = Buffer.concat([part.bytes, encodeJob({ root_run: { ...root, under_key: true, key_depth: depth } })]);
  return { ...part, bytes, job: readJob(bytes, true) };
}
