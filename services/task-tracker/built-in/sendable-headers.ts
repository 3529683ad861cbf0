import { messageOf } from '../../../shared/errors/lts-error.ts';
import { checkHeaders } from '../../../shared/job/check-headers.ts';
import { DoNotRetry } from '../run/outcome.ts';

/** Throws DoNotRetry for headers or metadata that an earlier release has accepted, and that no attempt can send. */
export function requireSendable(call: Parameters<typeof checkHeaders>[0]): void {
  try {
    checkHeaders(call);
  } catch (error) {
    throw new DoNotRetry(messageOf(error));
  }
}
