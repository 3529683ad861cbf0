import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.js';
import { newSubmitResult } from '../../../shared/grpc/codecs/hot-codecs.js';

/** An answer that no tracker has given. It has all fields, as those of trackers have. */
export function localResult(result: Partial<SubmitResult__Output>): SubmitResult__Output {
  return Object.assign(newSubmitResult(), result);
}
