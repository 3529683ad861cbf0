import { execFileSync, spawnSync } from 'node:child_process';
import { delimiter, join } from 'node:path';
import pg from 'pg';
import { eventually } from './eventually.ts';
import { OwnServer, type OsUser, serverFolder } from './own-server.ts';
import { lastingPort } from './ports.ts';
import { systemPart } from './system-parts.ts';

export interface PostgresOptions {
  /** Where the private folder is made. Default: the system's temporary folder. */
  parent?: string;
  /** Settings of postgresql.conf that differ from the defaults. */
  settings?: Record<string, string>;
  /** More environment, such as a wall clock of its own. */
  env?: Record<string, string>;
}

/** A private PostgreSQL with the durability of its defaults: fsync on, synchronous_commit on. */
export interface Postgres {
  /** For pg and everything that takes a connection string. */
  url: string;
  port: number;
  /** Process id of the postmaster, of its newest life. */
  readonly pid: number;
  /**
   * Ends the server by a signal and keeps its data. SIGQUIT is the immediate shutdown. Resolves when the server has
   * ended.
   */
  kill(signal?: NodeJS.Signals): Promise<void>;
  /** Restarts the server on the same port after its end. Resolves when it accepts connections. */
  restart(): Promise<void>;
  /** Stops it and deletes its data. */
  stop(): Promise<void>;
}

/** Starts a new, empty PostgreSQL on 127.0.0.1. Takes about 2 s. */
export async function startPostgres(options: PostgresOptions = {}): Promise<Postgres> {
  // Only the creation of the empty database skips fsync, not the server.
  const initdb = [
    'initdb',
    '-A',
    'trust',
    '--no-sync',
    '-E',
    'UTF8',
    '--locale',
    process.platform === 'linux' ? 'C.UTF-8' : 'C',
  ];
  return startServer(initdb, options);
}

/** Starts a stand-by of a server. Commits wait for it when its name is in synchronous_standby_names. */
export async function startStandby(primary: Postgres, options: PostgresOptions = {}): Promise<Postgres> {
  const address = ['-h', '127.0.0.1', '-p', String(primary.port)];
  return startServer(['pg_basebackup', ...address, '--write-recovery-conf', '--checkpoint=fast', '--no-sync'], options);
}

/** Starts a server with the data folder that a program creates. */
async function startServer([maker = '', ...words]: string[], options: PostgresOptions): Promise<Postgres> {
  const programs = postgresPrograms();
  const user = serverUser();
  const folder = serverFolder('postgres', options.parent, user);
  const data = join(folder, 'data');
  execFileSync(join(programs, maker), ['-D', data, '-U', 'postgres', ...words], {
    cwd: folder,
    stdio: ['ignore', 'ignore', 'inherit'],
    ...user,
  });
  const port = await lastingPort();
  const settings = Object.entries(options.settings ?? {}).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
  const server = new OwnServer({
    name: 'postgres',
    command: join(programs, 'postgres'),
    args: ['-D', data, '-h', '127.0.0.1', '-p', String(port), '-k', folder, ...settings],
    folder,
    stopSignal: 'SIGINT',
    user,
    env: options.env,
  });
  const url = `postgres://postgres@127.0.0.1:${port}/postgres`;
  const probe = async (): Promise<void> => {
    const client = new pg.Client({ connectionString: url });
    await client.connect();
    await client.end();
  };
  await server.ready(probe);
  return {
    url,
    port,
    get pid() {
      return server.pid;
    },
    kill: (signal) => server.kill(signal),
    restart: () =>
      // Retries, because ending processes of the last start prevent a new one.
      eventually(
        async () => {
          server.restart();
          await probe();
          return true;
        },
        { everyMs: 100, what: 'PostgreSQL takes connections again' },
      ).then(() => undefined),
    stop: () => server.stop(),
  };
}

/** The folder of PostgreSQL's programs. */
export function postgresPrograms(): string {
  return systemPart('postgres');
}

/** A PATH with the programs of the server that tests start. */
export function pathWithPostgres(): string {
  return [postgresPrograms(), process.env['PATH']].join(delimiter);
}

/** The user for PostgreSQL, which refuses to run as root: that of its package, or nobody. */
export function serverUser(): OsUser | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const name = spawnSync('id', ['postgres']).status === 0 ? 'postgres' : 'nobody';
  const id = (option: string): number => Number(execFileSync('id', [option, name], { encoding: 'utf8' }));
  return { uid: id('-u'), gid: id('-g') };
}
