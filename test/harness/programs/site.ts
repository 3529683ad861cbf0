import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type * as ClientLibrary from '../../../services/job-client/index.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import type { ServiceProcess } from '../../kit/service-process.ts';
import { Release } from '../../upgrade/release.ts';
import { Records } from './records.ts';

/** Imports a module of `services/` from a built release. */
export function importFrom<Module>(root: string, path: string): Promise<Module> {
  return import(pathToFileURL(join(root, 'dist/services', path)).href) as Promise<Module>;
}

/** An installation of one release: its server as a real process, its client library, and workers of the group `shop`. */
export class Site {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'lts-programs-'));
  readonly release: Release;
  client!: ClientLibrary.JobClient;
  consoleUrl = '';
  gateway = '';
  server!: ServiceProcess;
  #tracker = '';
  #serverLine: [string, ...string[]] = [''];
  readonly #processes: ServiceProcess[] = [];

  constructor(root: string) {
    this.release = new Release(root, { TEST_RELEASE: root, TEST_RECORDS: this.folder });
  }

  async start(store?: string, ...options: string[]): Promise<void> {
    const [tracker, web] = [`127.0.0.1:${await lastingPort()}`, `127.0.0.1:${await lastingPort()}`];
    [this.#tracker, this.consoleUrl] = [tracker, `http://${web}`];
    this.#serverLine = [
      `standalone --listen 127.0.0.1:${await lastingPort()} --tracker-listen ${tracker} --console-listen ${web}`,
      ...(store ? ['--store', 'postgres', '--postgres-url', store] : []),
      ...options,
    ];
    const server = (this.server = this.#start(this.release, ...this.#serverLine));
    const { JobClient } = await importFrom<typeof ClientLibrary>(this.release.root, 'job-client/index.js');
    this.gateway = await server.address();
    this.client = new JobClient({ gateway: this.gateway });
  }

  /** Kills the server, and starts it again. */
  async restart({ meanwhile = async (): Promise<void> => undefined } = {}): Promise<void> {
    this.server.kill();
    await this.server.exited();
    await meanwhile();
    await (this.server = this.#start(this.release, ...this.#serverLine)).address();
  }

  /** By default all workers have one node id, so that the jobs of a killed one run again at once. */
  startWorker(runners: URL, root = this.release.root, nodeId = 'worker', group = 'shop'): ServiceProcess {
    const options = `--trackers ${this.#tracker} --group ${group} --node-id ${nodeId} --work-threads 200 --shutdown-grace 100ms`;
    return this.#start(
      new Release(root, { TEST_RELEASE: root, TEST_RECORDS: this.folder }),
      `task-tracker ${options} --runners`,
      fileURLToPath(runners),
    );
  }

  recordsOf(task: string): Records {
    return new Records(this.folder, task);
  }

  /** Returns the newest run of a task if it has ended. */
  async endOf(task: string): Promise<Instance__Output | undefined> {
    const run = await this.client.get({ task_id: task, node_group: 'shop' });
    return run.ended_at > 0 ? run : undefined;
  }

  untilEnd(task: string): Promise<Instance__Output> {
    return eventually(() => this.endOf(task), { everyMs: 200, what: `the end of ${task}` });
  }

  async warningsOf(task: string): Promise<string[]> {
    const lines = await this.client.logs({ task_id: task, node_group: 'shop' });
    return lines.filter(({ level }) => level === 'LOG_LEVEL_WARN').map(({ text }) => text);
  }

  async close(): Promise<void> {
    await this.client.close();
    for (const each of this.#processes) each.kill();
    await Promise.all(this.#processes.map((each) => each.exited()));
    rmSync(this.folder, { recursive: true });
  }

  #start(release: Release, command: string, ...more: string[]): ServiceProcess {
    const started = release.start(...command.split(' '), ...more, '--data-dir', join(this.folder, 'data'));
    this.#processes.push(started);
    return started;
  }
}
