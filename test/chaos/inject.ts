import pg from 'pg';
import { JobClient } from '../../services/job-client/index.ts';
import { newId } from '../../shared/ids.ts';
import { record } from '../checker/history.ts';
import { eventually } from '../kit/eventually.ts';
import type { ZooKeeperServer } from '../kit/zookeeper.ts';
import { observerName } from './commit-order.ts';
import type { LinkFault } from './link.ts';
import type { Fault } from './plan.ts';
import type { Topology } from './topology.ts';

/** Ends a fault, and resolves when the part works again. */
export type Heal = () => Promise<void> | void;

/** Causes a fault, and returns the function that ends it. */
export async function inject(topology: Topology, fault: Pick<Fault, 'kind' | 'target' | 'detail'>): Promise<Heal> {
  const { kind, target, detail } = fault;
  if (target.includes('→')) return breakLink(topology, target, toLinkFault(fault));
  switch (kind) {
    case 'quorum-loss':
      return quorumLoss(topology, target);
    case 'crash':
      return killPostgres(topology, 'SIGQUIT');
    case 'kill-backend':
      return signalBackend(topology, detail, 'SIGKILL');
    case 'pause-backend':
      return signalBackend(topology, detail, 'SIGSTOP');
    case 'block':
      await eventually(() => topology.program(target).atWork);
      topology.program(target).signal('SIGUSR2');
      return () => undefined;
    case 'deadly-job':
      await submitDeadly(topology, target, detail);
      return () => undefined;
    case 'clock':
      topology.program(target).setClock(detail);
      return () => topology.program(target).setClock(0);
    case 'disk-full':
      topology.disks.get(target)?.fill(0);
      return () => topology.disks.get(target)?.free();
    case 'kill':
      return kill(topology, target);
    default:
      return pause(topology, target);
  }
}

/** Submits four jobs together, of which the one at `position` kills its worker. */
async function submitDeadly({ admins, history }: Topology, group: string, position: number): Promise<void> {
  const client = new JobClient({ trackers: [...admins.values()].map(({ address }) => address) });
  const submit = async (type: string): Promise<void> => {
    const id = newId();
    await eventually(() => client.submit({ instance_id: id, task_id: id, node_group: group, type, payload: '2000' }));
    record(history, 'deadly', { kind: 'acked', id, atMostOnce: false, needFeedback: false });
  };
  try {
    await Promise.all([0, 1, 2, 3].map((at) => submit(at === position ? 'deadly' : 'slow')));
  } finally {
    await client.close();
  }
}

async function kill(topology: Topology, target: string): Promise<Heal> {
  if (target === 'postgres') return killPostgres(topology, 'SIGKILL');
  const server = topology.zookeepers.get(target);
  if (server !== undefined) {
    await server.kill();
    return () => restarted(server);
  }
  const program = topology.program(target);
  await program.kill();
  return () => program.start();
}

function pause(topology: Topology, target: string): Heal {
  const pid =
    target === 'postgres'
      ? topology.postgres?.pid
      : (topology.zookeepers.get(target)?.pid ?? topology.program(target).pid);
  return pid === undefined ? () => undefined : stopped(pid);
}

async function quorumLoss({ zookeepers }: Topology, survivor: string): Promise<Heal> {
  const lost = [...zookeepers].flatMap(([name, server]) => (name === survivor ? [] : [server]));
  await Promise.all(lost.map((server) => server.kill()));
  return async () => {
    await Promise.all(lost.map(restarted));
  };
}

/** Starts a server until it has joined its ensemble, which may fail on a busy machine. */
async function restarted(server: ZooKeeperServer): Promise<void> {
  await eventually(() => server.restart().then(() => true), {
    timeoutMs: 180_000,
    everyMs: 500,
    what: 'ZooKeeper serves again',
  });
}

async function killPostgres({ postgres }: Topology, signal: NodeJS.Signals): Promise<Heal> {
  await postgres?.kill(signal);
  return () => postgres?.restart();
}

/** Sends a signal to one of the server processes of the trackers, as pg_stat_activity lists them. */
async function signalBackend({ postgres }: Topology, which: number, signal: 'SIGKILL' | 'SIGSTOP'): Promise<Heal> {
  const client = new pg.Client({
    connectionString: postgres?.url,
    application_name: observerName,
    connectionTimeoutMillis: 2_000,
    query_timeout: 2_000,
  });
  client.on('error', () => undefined);
  try {
    await client.connect();
    const { rows } = await client.query<{ pid: number }>(
      "SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend' AND application_name <> $1 ORDER BY pid",
      [observerName],
    );
    const pid = rows[which % rows.length]?.pid;
    if (pid === undefined) return () => undefined;
    if (signal === 'SIGSTOP') return stopped(pid);
    process.kill(pid, signal);
    return () => postgres?.restart();
  } finally {
    client.end().catch(() => undefined);
  }
}

function stopped(pid: number): Heal {
  process.kill(pid, 'SIGSTOP');
  return () => {
    try {
      process.kill(pid, 'SIGCONT');
    } catch {
      // The process was killed in the meantime.
    }
  };
}

function breakLink(topology: Topology, name: string, fault: LinkFault): Heal {
  const part = topology.links.get(name);
  if (part === undefined) throw new Error(`there is no link ${name}`);
  const { links, caller } = part;
  const heals = links.map((link) => link.break(fault, caller && ((): number | undefined => caller.pid)));
  return () => heals.forEach((heal) => heal());
}

function toLinkFault({ kind, detail }: Pick<Fault, 'kind' | 'detail'>): LinkFault {
  if (kind === 'cut' || kind === 'half-open') return { kind };
  if (kind === 'slow') return { kind, delayMs: detail };
  const ways = { up: detail !== 1, down: detail !== 0 };
  return { kind: kind === 'hold' ? 'hold' : 'swallow', ...ways };
}
