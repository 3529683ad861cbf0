import type { IncomingCall } from '../../../../shared/grpc/handlers.ts';

/** Calls that have succeeded without a change, such as a repeated trigger. A handler adds its call, and the audit leaves it out. */
export const unchangedCalls: WeakSet<IncomingCall> = new WeakSet();
