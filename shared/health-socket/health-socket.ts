import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { makeDataFolder } from '../disk/data-folder.ts';
import type { Logger } from '../log/logger.ts';
import { reportToProbes } from '../probes/probe-reports.ts';
import { askSocket } from './ask-processes.ts';
import { socketFolder, socketName } from './socket-path.ts';

/** The state that a process reports. */
export interface ProcessState {
  nodeId: string;
  /** host:port of its gRPC server, whose health reports the rest. '' if it opens no port. */
  address: string;
  /** Whether the process was asked to shut down. */
  leaving: boolean;
  /** The reason why the process accepts no work. '' if it does. */
  unready: string;
  /** The reason why the process needs a restart although it answers. Missing or '' if it does not. */
  failure?: string;
  /** Access folder of a server with TLS. */
  access?: string | undefined;
}

export interface HealthSocketOptions {
  dataDir: string;
  /** The service name, as in `lts <service>`. */
  service: string;
  state: () => ProcessState;
  log: Logger;
}

/** An open socket; close() removes it. */
export interface HealthSocket {
  close(): void;
}

/**
 * Paths of the sockets that this thread serves. Many workers in one process would otherwise keep each other busy with
 * probes.
 */
const ownSockets = new Set<string>();

/** Time after which a silent socket counts as that of a suspended process. It is not removed. */
const staleProbeTimeoutMs = 1_000;

/*
 * The health socket, by which `lts node check --self` checks a process on this host: a Unix socket in its data folder,
 * which answers each connection with one line of JSON. The thread that does the work answers it, so an answer is the
 * proof of life: a paused or hanging process gives none, and one that was killed refuses at once, whatever file it has
 * left. Nothing is written while the process runs, so neither clocks nor a full disk can make a healthy process appear
 * dead.
 *
 * Ownership: the process owns its socket and removes it when it exits. Sockets of killed processes are removed by the
 * next one that starts with the same data folder, and shown as dead until then. A socket gets its name only once it
 * listens, so that a starting one is not mistaken for a stale one.
 *
 * The HTTP probes of the process get the same state.
 */
export function openHealthSocket({ dataDir, service, state, log }: HealthSocketOptions): HealthSocket {
  const mark = randomBytes(2).toString('hex');
  const name = socketName(service, process.pid, mark);
  const failed = (error: unknown): void => log.warn('self.failed', { dataDir, error });
  const server = createServer((socket) => {
    // The client may have disconnected.
    socket.on('error', () => undefined);
    socket.end(`${JSON.stringify(state())}\n`);
  });
  server.on('error', failed).unref();
  const probes = reportToProbes(state);
  let folder = '';
  try {
    makeDataFolder(dataDir);
    folder = socketFolder(dataDir);
    mkdirSync(folder, { recursive: true });
    ownSockets.add(join(folder, name));
    server.once('listening', () => void publishSocket(folder, mark, name).catch(failed));
    server.listen(join(folder, mark));
  } catch (error) {
    failed(error);
  }
  return {
    close: () => {
      probes.close();
      server.close();
      ownSockets.delete(join(folder, name));
      if (folder !== '') rmSync(join(folder, name), { force: true });
    },
  };
}

async function publishSocket(folder: string, mark: string, name: string): Promise<void> {
  renameSync(join(folder, mark), join(folder, name));
  const others = readdirSync(folder).flatMap((other) =>
    other.endsWith('.sock') && !ownSockets.has(join(folder, other)) ? join(folder, other) : [],
  );
  await Promise.all(
    others.map(async (other) => {
      const { kind } = await askSocket(other, staleProbeTimeoutMs);
      if (kind === 'dead') rmSync(other, { force: true });
    }),
  );
}
