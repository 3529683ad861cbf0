import type { RetryPolicy__Output } from '../../../shared/grpc/generated/lts/v1/RetryPolicy.ts';
import { type RetryLaw, retryLawOf } from '../../../shared/job/ends/retry-delay.ts';
import { flag, message, milliseconds, refuse, whole } from '../../../shared/job/field-checks.ts';
import { retryPolicyCheck } from '../../../shared/job/job-fields.ts';
import type { StepOptions } from './types.ts';

/** The checked options of a step. Those that were not given are missing. */
export interface StepPolicy {
  retries?: number;
  law?: RetryLaw;
  /** 0 means none. */
  timeoutMs?: number;
  signal?: AbortSignal;
  undoes?: boolean;
}

const optionsCheck = message({
  max_retry_times: whole(0, 1_000, ''),
  retry_policy: retryPolicyCheck,
  execution_timeout: milliseconds,
  retries: whole(0, 1_000, ''),
  delay: milliseconds,
  undoes: flag,
  signal: (value, field) => (value instanceof AbortSignal ? value : refuse(field, value, 'give an AbortSignal')),
});

/** Throws INVALID_ARGUMENT. */
export function stepPolicyOf(options: unknown, field: string): StepPolicy {
  const given = optionsCheck(options, field) as StepOptions;
  const {
    max_retry_times: retries = given.retries,
    retry_policy: policy,
    execution_timeout: timeout,
    delay,
    signal,
    undoes,
  } = given;
  return {
    ...(retries !== undefined && { retries }),
    ...(delay !== undefined && { law: { law: 'FIXED', delay: Number(delay) } }),
    ...(policy && { law: retryLawOf({ delay: Number(delay ?? 0), ...(policy as Partial<RetryPolicy__Output>) }) }),
    ...(timeout !== undefined && { timeoutMs: Number(timeout) }),
    ...(signal && { signal }),
    ...(undoes !== undefined && { undoes }),
  };
}
