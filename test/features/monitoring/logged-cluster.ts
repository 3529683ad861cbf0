import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Cluster, type ClusterOptions } from '../../harness/cluster/cluster.ts';
import { Load } from '../../harness/cluster/load.ts';

/** A cluster with a worker, a gateway, and a client of that gateway that receives results. */
export interface LoggedCluster {
  cluster: Cluster;
  worker: ServiceProcess;
  gateway: ServiceProcess;
  load: Load;
  /** Runs a job, and waits for its result. */
  runJob: () => Promise<void>;
}

type LogLine = Record<string, unknown>;

/** The levels of a warning and of an error in the log. */
const warningLevel = /^\{"level":[45]0,/;

/** Starts the cluster for the current test, and runs one job. */
export async function startLoggedCluster(options: ClusterOptions, ...gatewayArgs: string[]): Promise<LoggedCluster> {
  const cluster = await Cluster.start(options);
  onTestFinished(() => cluster.stop());
  const gateway = new ServiceProcess([
    ...['job-client', '--listen', '127.0.0.1:0', '--data-dir', join(cluster.folder, 'gateway')],
    ...['--trackers', cluster.addresses.join(','), ...gatewayArgs],
  ]);
  cluster.workers.push(gateway);
  const worker = await cluster.startWorker('w1');
  const load = new Load(cluster, { gateway: await gateway.address() });
  onTestFinished(() => load.close());
  load.receive();
  const runJob = async (): Promise<void> => {
    const id = await load.submitted({});
    await eventually(() => load.results.has(id), { what: 'the job has run' });
  };
  await runJob();
  return { cluster, worker, gateway, load, runJob };
}

/** Returns a function that lists the warnings and errors that a process logs from now on. */
export function watchWarnings(process: ServiceProcess): () => LogLine[] {
  const from = process.output.length;
  return () =>
    process.output
      .slice(from)
      .split('\n')
      .slice(0, -1)
      .filter((line) => warningLevel.test(line))
      .map((line) => JSON.parse(line) as LogLine);
}

/** Waits for the line of an event that ends an outage. */
export function endOfOutage(process: ServiceProcess, event: string, stream?: string): Promise<LogLine> {
  const isEnd = (line: LogLine): boolean => 'outageMs' in line && line['stream'] === stream;
  return eventually(() => process.logged(event).findLast(isEnd), { what: `${event} with the duration of an outage` });
}
