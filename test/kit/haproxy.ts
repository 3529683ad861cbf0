import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { accepts } from './nginx.ts';
import { OwnServer, serverFolder } from './own-server.ts';
import { systemPart } from './system-parts.ts';

/** The defaults of Debian's package. */
const defaults = `defaults
  mode http
  timeout connect 5000
  timeout client 50000
  timeout server 50000
`;

/** Starts HAProxy with these sections after Debian's defaults. `listen` is an address on which it then serves. */
export async function startHaproxy(sections: string, listen: string): Promise<{ stop(): Promise<void> }> {
  const folder = serverFolder('haproxy');
  const file = join(folder, 'haproxy.cfg');
  writeFileSync(file, `${defaults}\n${sections}`);
  const server = new OwnServer({
    name: 'haproxy',
    command: systemPart('haproxy'),
    args: ['-db', '-f', file],
    folder,
    stopSignal: 'SIGTERM',
  });
  await server.ready(() => accepts(listen));
  return { stop: () => server.stop() };
}
