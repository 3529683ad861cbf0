import type { Contender, Measurement, Work } from '../contender.ts';
import { Child } from './child.ts';
import { measure } from './measure.ts';

/** The servers of a job system, and what its producer and its worker need to know to reach them. */
export interface Servers<ProducerSettings, WorkerSettings> {
  producer: ProducerSettings;
  worker: WorkerSettings;
  /** Process ids of the servers. */
  pids: readonly number[];
  stop(): Promise<void>;
}

/** The parts in which job systems differ. */
export interface ContenderDeps<ProducerSettings, WorkerSettings> {
  name: string;
  fastestInFlight: number;
  isSlowAtSingleJobs?: boolean;
  startServers(): Promise<Servers<ProducerSettings, WorkerSettings>>;
  /** Scripts that call serveProducer and serveWorker. */
  producerScript: URL;
  workerScript: URL;
  /** Further environment variables of both. */
  environment?: Record<string, string>;
}

/** A contender whose producer and worker are processes of their own beside its servers. */
export class ProcessContender<ProducerSettings, WorkerSettings> implements Contender {
  readonly name: string;
  readonly fastestInFlight: number;
  readonly isSlowAtSingleJobs: boolean | undefined;
  readonly #parts: ContenderDeps<ProducerSettings, WorkerSettings>;
  /** Functions that stop the running parts. stop() calls them in reverse order. */
  readonly #undo: (() => Promise<void>)[] = [];
  #run: ((work: Work) => Promise<Measurement>) | undefined;

  constructor(parts: ContenderDeps<ProducerSettings, WorkerSettings>) {
    this.name = parts.name;
    this.fastestInFlight = parts.fastestInFlight;
    this.isSlowAtSingleJobs = parts.isSlowAtSingleJobs;
    this.#parts = parts;
  }

  async start(): Promise<void> {
    const servers = await this.#parts.startServers();
    this.#undo.push(() => servers.stop());
    this.#run = async (work) => {
      const producer = this.#fork(this.#parts.producerScript);
      const workers = Array.from({ length: work.workers?.processes ?? 1 }, () => this.#fork(this.#parts.workerScript));
      // The answers show that the processes have loaded their code.
      await Promise.all([
        producer.call('open', [servers.producer, work]),
        ...workers.map((each) => each.call('distinct')),
      ]);
      const openWorkers = async (): Promise<void> => {
        await Promise.all(workers.map((each) => each.call('open', [servers.worker, work])));
      };
      return measure({ producer, workers, openWorkers, servers: servers.pids }, work);
    };
  }

  run(work: Work): Promise<Measurement> {
    if (this.#run === undefined) throw new Error(`${this.name} is not started`);
    return this.#run(work);
  }

  async stop(): Promise<void> {
    this.#run = undefined;
    for (let undo = this.#undo.pop(); undo !== undefined; undo = this.#undo.pop()) await undo();
  }

  #fork(script: URL): Child {
    const child = new Child(script, this.#parts.environment);
    this.#undo.push(() => child.end());
    return child;
  }
}
