// A process that passes TCP connections to a port of this machine, and delays their bytes in both directions.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { systemClock } from '../../../shared/time/clock.ts';
import { serve } from './child.ts';

const host = '127.0.0.1';

/** Timers of one length fire in their order. */
function pass(from: Socket, to: Socket, delayMs: number): void {
  from.setNoDelay().on('error', () => to.destroy());
  from.on('data', (bytes) => systemClock.after(delayMs, () => to.write(bytes)));
  from.on('close', () => systemClock.after(delayMs, () => to.end()));
}

serve({
  async open({ port, delayMs }: { port: number; delayMs: number }): Promise<number> {
    const server = createServer((client) => {
      const target = connect(port, host);
      pass(client, target, delayMs);
      pass(target, client, delayMs);
    });
    await once(server.listen(0, host), 'listening');
    return (server.address() as AddressInfo).port;
  },
});
