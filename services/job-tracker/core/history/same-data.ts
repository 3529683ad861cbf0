import { isDeepStrictEqual } from 'node:util';
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { dataHashOf, isErasedJob } from '../../store/common/erased-job.ts';

/** Whether two stored jobs have the same payload and parameters. A run with others may do only part of a period's work. */
export function haveSameData(first: Buffer | undefined, second: Buffer | undefined): boolean {
  if (first === undefined || second === undefined) return false;
  if (isErasedJob(first) || isErasedJob(second)) return dataHashOf(first).equals(dataHashOf(second));
  const [a, b] = [decodeJob(first), decodeJob(second)];
  return a.payload.equals(b.payload) && isDeepStrictEqual({ ...a.ext_params }, { ...b.ext_params });
}
