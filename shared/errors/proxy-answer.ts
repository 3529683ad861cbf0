import type { ServiceError } from '@grpc/grpc-js';
import { LtsError } from './lts-error.ts';

const httpStatus = /^Received HTTP status code (\d{3})/;
/** The messages with which gRPC servers and proxies refuse a message above their size limit. */
const tooLargePattern = /larger than max|(?:payload|entity|content) too large/i;

/**
 * Returns the error for an answer from a proxy or the gRPC server itself instead of the service. Undefined for other
 * answers.
 */
export function proxyAnswer(error: Partial<ServiceError>, address: string, advice: string): LtsError | undefined {
  const { details = '' } = error;
  const http = httpStatus.exec(details)?.[1];
  if (http === '413' || tooLargePattern.test(details)) {
    const answerText = http === undefined ? `"${details}"` : 'HTTP status 413 of a proxy';
    return new LtsError(
      'INVALID_ARGUMENT',
      `${address} refuses calls of this size (${answerText}); send less in the payload and ext_params, or raise the limit there, ` +
        'which nginx calls client_max_body_size',
      { cause: error },
    );
  }
  if (http === undefined) return undefined;
  return new LtsError('NO_TRACKER', `a proxy at ${address} answers with HTTP status ${http}; ${advice}`, {
    cause: error,
  });
}

/** Like `proxyAnswer`, only for answers with an HTTP status, which come from a proxy. */
export function httpAnswer(error: Partial<ServiceError>, address: string, advice: string): LtsError | undefined {
  return isHttpAnswer(error) ? proxyAnswer(error, address, advice) : undefined;
}

/** Whether a call has ended with an HTTP status in place of one of gRPC. */
export function isHttpAnswer({ details = '' }: { details?: string }): boolean {
  return httpStatus.test(details);
}
