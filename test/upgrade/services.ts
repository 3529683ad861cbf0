import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { eventually } from '../kit/eventually.ts';
import type { ServiceProcess } from '../kit/service-process.ts';
import type { Release } from './release.ts';
import type { Line } from './scenario-jobs.ts';

/** The needed fields of a job in `lts job list -o json`. */
export interface ListedJob {
  instance_id: string;
  job: { task_id: string; node_group: string };
  state: string;
  attempt: number;
}

/** Output by command. */
export type Printed = Record<string, unknown>;

export const runnersFile: string = fileURLToPath(new URL('runners.js', import.meta.url));

export interface ServicesOptions {
  release: Release;
  /** Data folder of all services. */
  folder: string;
  /** Folder whose files let runs end, see runners.ts. */
  gates: string;
  /** Options of the tracker that name its store. */
  store: readonly string[];
  /** Address of the tracker. */
  address: string;
  /** Folder of `lts access init`, if the services use one. */
  access?: string;
}

/** The services and commands of a release, on one data folder. */
export class Services {
  readonly options: ServicesOptions;
  /** Address that commands call. */
  target: string;
  readonly #processes: ServiceProcess[] = [];
  #files = 0;

  constructor(options: ServicesOptions) {
    this.options = options;
    this.target = options.address;
    mkdirSync(options.gates, { recursive: true });
  }

  async startTracker(more: string): Promise<ServiceProcess> {
    const { address, store } = this.options;
    const command = `job-tracker --listen ${address} --node-id tracker-1 ${more}`;
    const tracker = this.start(command, [...store, ...this.#access('tracker')]);
    await tracker.address();
    return tracker;
  }

  startWorker(group: string, ...more: string[]): ServiceProcess {
    const options = `--group ${group} --node-id worker-1 --work-threads 32 --trackers ${this.options.address}`;
    return this.start(`task-tracker ${options}`, ['--runners', runnersFile, ...more, ...this.#access('worker')]);
  }

  start(command: string, more: readonly string[] = [], env: Record<string, string> = {}): ServiceProcess {
    const release = this.options.release.withEnv(env);
    const process = release.start(...command.split(' '), ...more, '--data-dir', this.options.folder);
    this.#processes.push(process);
    return process;
  }

  async submit(lines: readonly Line[]): Promise<void> {
    const file = join(this.options.gates, `jobs-${this.#files++}.jsonl`);
    writeFileSync(file, lines.map((line) => JSON.stringify({ node_group: 'work', ...line })).join('\n'));
    await this.run(`job submit --file ${file}`);
  }

  /** Returns the output of `lts … -o json`. `caller` is the name of an access folder. */
  run<T = unknown>(command: string, caller = 'admin'): Promise<T> {
    return this.options.release.json(...command.split(' '), '--target', this.target, ...this.#access(caller));
  }

  async printAll(commands: readonly string[]): Promise<Printed> {
    const printed: Printed = {};
    for (const command of commands) printed[command] = await this.run(command);
    return printed;
  }

  /** Waits until the numbers of jobs by task and state are right. */
  async until(what: string, check: (count: (task: string, state: string) => number) => boolean): Promise<void> {
    await eventually(
      async () => {
        const all = await this.run<ListedJob[]>('job list --limit 1000');
        const counts: Record<string, number> = {};
        for (const { job, state } of all) {
          const name = `${job.task_id} ${state.replace('INSTANCE_STATE_', '')}`;
          counts[name] = (counts[name] ?? 0) + 1;
        }
        if (check((task, state) => counts[`${task} ${state}`] ?? 0)) return true;
        throw new Error(`there are ${JSON.stringify(counts)}`);
      },
      { timeoutMs: 180_000, everyMs: 200, what },
    );
  }

  /** Kills all processes, as in a power failure. */
  async killAll(): Promise<void> {
    await Promise.all(this.#processes.map(kill));
  }

  #access(name: string): string[] {
    return this.options.access === undefined ? [] : ['--access', join(this.options.access, name)];
  }
}

export async function kill(process: ServiceProcess): Promise<void> {
  process.kill();
  await process.exited();
}
