import type { Socket } from 'node:net';
import type { Route } from '../../../../../shared/calls/routes.ts';
import type { Destination } from '../../../../../shared/calls/targets.ts';
import type { ChannelSecrets } from './channel-secrets.ts';
import type { Notice } from './notice.ts';

/** Maximum duration of one try, from the search for the address to the last byte of the answer. */
export const deliveryTimeoutMs = 10_000;
/** Maximum wait for the answer to the body of a mail, as RFC 5321 asks. Giving up earlier sends it twice. */
export const confirmTimeoutMs = 600_000;

/** One try to deliver a notice. */
export interface Delivery {
  notice: Notice;
  secrets: ChannelSecrets;
  now: number;
  /** Aborts when the try is over. */
  signal: AbortSignal;
  /** Replaces the timeout of the try with `confirmTimeoutMs`. */
  awaitConfirmation: () => void;
  /** Connects to a server if it is allowed. The connection is closed when the try is over. */
  connect(server: Destination): Promise<{ socket: Socket; route: Route }>;
}
