import { connect } from 'node:net';
import { OwnServer, serverFolder } from './own-server.ts';
import { lastingPort } from './ports.ts';
import { systemPart } from './system-parts.ts';

/** A private Redis that appends to its file. */
export interface Redis {
  host: string;
  port: number;
  pid: number;
  /** Stops it and deletes its data. */
  stop(): Promise<void>;
}

/**
 * Starts a new, empty Redis on 127.0.0.1.
 *
 * @param options.parent where its private folder is made
 * @param options.synced whether it syncs its file before each answer. Default: every second
 */
export async function startRedis(options: { parent?: string; synced?: boolean } = {}): Promise<Redis> {
  const command = systemPart('redis');
  const folder = serverFolder('redis', options.parent);
  const port = await lastingPort();
  const settings = {
    bind: '127.0.0.1',
    port: String(port),
    dir: folder,
    appendonly: 'yes',
    appendfsync: options.synced === true ? 'always' : 'everysec',
    save: '',
    'maxmemory-policy': 'noeviction',
  };
  const server = new OwnServer({
    name: 'redis',
    command,
    args: Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value]),
    folder,
    stopSignal: 'SIGTERM',
  });
  await server.ready(() => ping(port));
  return { host: '127.0.0.1', port, pid: server.pid, stop: () => server.stop() };
}

function ping(port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1', () => socket.write('PING\r\n'));
    socket.setTimeout(1_000, () => socket.destroy(new Error('no answer to PING within 1 s')));
    socket.once('error', reject);
    socket.once('data', (answer) => {
      socket.destroy();
      if (answer.toString().startsWith('+PONG')) resolve();
      else reject(new Error(`redis answered ${answer.toString().trim()}`));
    });
  });
}
