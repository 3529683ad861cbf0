import type { Clock } from '../../../../../shared/time/clock.ts';
import type { ThreadPort, ThreadStart } from './store-thread.ts';

/** Serves the calls that come over a port. */
export type ServeRole = (port: ThreadPort, data: unknown, clock: Clock) => void;

/** Loads the code of the writer or the reader, so that a thread loads only its own. */
export async function loadRole(role: ThreadStart['role']): Promise<ServeRole> {
  return (await (role === 'writer' ? import('./writer-thread.ts') : import('./reader-thread.ts'))).serve;
}
