import { execFileSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { createConnection } from 'mysql2/promise';
import { OwnServer, serverFolder } from './own-server.ts';
import { lastingPort } from './ports.ts';
import { systemPart } from './system-parts.ts';

/** A private MariaDB or MySQL with the empty database `shop`, and the user `root` without a password. */
export interface Mysql {
  url: string;
  kill(): Promise<void>;
  /** Starts the server again on the same port after its end. Resolves when it accepts connections. */
  restart(): Promise<void>;
  /** Stops it and deletes its data. */
  stop(): Promise<void>;
}

/** Starts a new server on 127.0.0.1. Takes about 5 s. */
export async function startMysql(kind: 'mariadb' | 'mysql', settings: readonly string[] = []): Promise<Mysql> {
  const command = kind === 'mariadb' ? systemPart('mariadb') : systemPart('mysql');
  const folder = serverFolder(kind);
  const common = [
    '--no-defaults',
    `--datadir=${join(folder, 'data')}`,
    ...(process.getuid?.() === 0 ? ['--user=root'] : []),
  ];
  const [initializer, ...words] =
    kind === 'mariadb'
      ? [
          join(dirname(command), '../bin/mariadb-install-db'),
          '--auth-root-authentication-method=normal',
          '--skip-test-db',
        ]
      : [command, '--initialize-insecure'];
  execFileSync(initializer, [...common, ...words], { cwd: folder, stdio: 'pipe' });
  const port = await lastingPort();
  const listen = ['--bind-address=127.0.0.1', `--port=${port}`, `--socket=${join(folder, 'socket')}`];
  const args = [...common, ...listen, ...(kind === 'mysql' ? ['--mysqlx=off'] : []), ...settings];
  const server = new OwnServer({ name: kind, command, args, folder, stopSignal: 'SIGTERM' });
  const probe = async (): Promise<void> => {
    const connection = await createConnection({ host: '127.0.0.1', port, user: 'root' });
    await connection.query('CREATE DATABASE IF NOT EXISTS shop');
    await connection.end();
  };
  await server.ready(probe);
  return {
    url: `${kind}://root@127.0.0.1:${port}/shop`,
    kill: () => server.kill(),
    restart() {
      server.restart();
      return server.ready(probe);
    },
    stop: () => server.stop(),
  };
}
