import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { accepts } from './nginx.ts';
import { OwnServer, serverFolder } from './own-server.ts';
import { lastingPort } from './ports.ts';
import { systemPart } from './system-parts.ts';

/** An outgoing HTTP proxy. */
export interface Tinyproxy {
  address: string;
  /** The host:port of each CONNECT so far, from its log. */
  asked(): string[];
  stop(): Promise<void>;
}

/** Starts Tinyproxy on loopback, with these further lines of configuration. */
export async function startTinyproxy(lines: readonly string[]): Promise<Tinyproxy> {
  const folder = serverFolder('tinyproxy');
  const port = await lastingPort();
  const [file, log] = [join(folder, 'tinyproxy.conf'), join(folder, 'requests.log')];
  const own = [`Port ${port}`, 'Listen 127.0.0.1', 'Timeout 600', `LogFile "${log}"`, 'LogLevel Connect'];
  writeFileSync(file, `${[...own, ...lines].join('\n')}\n`);
  const server = new OwnServer({
    name: 'tinyproxy',
    command: systemPart('tinyproxy'),
    args: ['-d', '-c', file],
    folder,
    stopSignal: 'SIGKILL',
  });
  const address = `127.0.0.1:${port}`;
  await server.ready(() => accepts(address));
  return {
    address,
    asked: () => [...readFileSync(log, 'utf8').matchAll(/: CONNECT (\S+) HTTP/g)].map(([, server = '']) => server),
    stop: () => server.stop(),
  };
}
