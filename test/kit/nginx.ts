import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { OwnServer, serverFolder } from './own-server.ts';
import { lastingPort } from './ports.ts';
import { systemPart } from './system-parts.ts';

/** A reverse proxy with its default limit of 1 MB for a call. */
export interface Nginx {
  address: string;
  stop(): Promise<void>;
}

/** Starts nginx with its defaults in front of a gRPC service. `port` is its port, for a service that advertises it. */
export async function startNginx(service: string, port?: number): Promise<Nginx> {
  const listen = `127.0.0.1:${port ?? (await lastingPort())}`;
  return serveNginx(`server { listen ${listen} http2; location / { grpc_pass grpc://${service}; } }`, listen);
}

/** Starts nginx with these `server` blocks. `listen` is an address on which it then serves. */
export async function serveNginx(servers: string, listen: string): Promise<Nginx> {
  const folder = serverFolder('nginx');
  const file = join(folder, 'nginx.conf');
  const lines = [
    'daemon off;',
    'worker_processes 1;',
    'pid nginx.pid;',
    'error_log stderr;',
    'events {}',
    'http {',
    '  access_log off;',
    ...['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `  ${name}_temp_path ${name};`),
    servers,
    '}',
  ];
  writeFileSync(file, `${lines.join('\n')}\n`);
  const server = new OwnServer({
    name: 'nginx',
    command: systemPart('nginx'),
    args: ['-e', 'stderr', '-p', folder, '-c', file],
    folder,
    stopSignal: 'SIGTERM',
  });
  await server.ready(() => accepts(listen));
  return { address: listen, stop: () => server.stop() };
}

/** Resolves when somebody listens there. */
export function accepts(address: string): Promise<void> {
  const [host = '', port = ''] = address.split(':');
  return new Promise((resolve, reject) => {
    const socket = connect(Number(port), host, () => {
      socket.destroy();
      resolve();
    });
    socket.once('error', reject);
  });
}
