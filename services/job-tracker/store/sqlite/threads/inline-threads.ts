import { EventEmitter } from 'node:events';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { loadRole } from './load-role.ts';
import type { CallMessage, StartThread, ThreadPort } from './store-thread.ts';

/**
 * Returns a source of store threads that are none: they work on this thread, one message per turn of the event loop.
 *
 * @param onCall called with the name of each call
 */
export async function inlineThreads(clock: Clock, onCall: (name: string) => void): Promise<StartThread> {
  const roles = { writer: await loadRole('writer'), reader: await loadRole('reader') };
  return ({ role, data }) => {
    const thread = new EventEmitter();
    let take: (message: CallMessage) => void = () => undefined;
    const port: ThreadPort = {
      on: (_event, listener) => (take = listener),
      postMessage: (message) => clock.soon(() => thread.emit('message', message)),
    };
    roles[role](port, data, clock);
    return Object.assign(thread, {
      postMessage: (message: CallMessage): void => {
        onCall(message.name);
        clock.soon(() => take(message));
      },
      terminate: async (): Promise<unknown> => thread.emit('exit', 0),
    });
  };
}
