import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Ended, lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { startPasswordPostgres } from '../../kit/password-postgres.ts';
import type { Postgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';
import {
  type ComposeFile,
  type ComposeService,
  type Image,
  ltsServices,
  readCompose,
  readImage,
  secondsOf,
  withAccess,
  withMetrics,
} from './deploy-files.ts';

/** A password that would break an address that contains it. */
const password = 'p@ss:w/rd?#%';

export interface ComposeHostOptions {
  /** Default: compose.yaml. */
  file?: string;
  /** A folder of "lts access init". With it, compose.access.yaml applies too. */
  access?: string;
  /** Whether compose.metrics.yaml applies too. Its Prometheus and Grafana are not started. */
  metrics?: boolean;
}

/**
 * Runs the services of compose.yaml as processes of this machine. Hosts become ports of 127.0.0.1, and paths become
 * folders.
 */
export class ComposeHost {
  readonly #folder = mkdtempSync(join(tmpdir(), 'lts-compose-'));
  readonly #image: Image = readImage();
  readonly #file: ComposeFile;
  readonly #access: string | undefined;
  readonly #addresses = new Map<string, string>();
  readonly #processes = new Map<string, ServiceProcess>();
  #zookeepers: ZooKeeperServer[] = [];
  #postgres: Postgres | undefined;

  private constructor({ file: name, access, metrics }: ComposeHostOptions) {
    const base = readCompose({ POSTGRES_PASSWORD: password }, name);
    const file = metrics === true ? withMetrics(base) : base;
    this.#file = access === undefined ? file : withAccess(file);
    this.#access = access;
  }

  static async start(options: ComposeHostOptions = {}): Promise<ComposeHost> {
    const host = new ComposeHost(options);
    await host.#startServers();
    for (const name of host.names) {
      const { LTS_LISTEN, LTS_HTTP_LISTEN, LTS_METRICS_LISTEN, LTS_PROBE_LISTEN } = {
        ...host.#image.environment,
        ...host.#service(name).environment,
      };
      for (const listen of [LTS_LISTEN, LTS_HTTP_LISTEN, LTS_METRICS_LISTEN, LTS_PROBE_LISTEN].filter(
        (each) => each !== undefined,
      ))
        host.#addresses.set(`${name}:${listen.split(':')[1]}`, `127.0.0.1:${await lastingPort()}`);
    }
    return host;
  }

  /** The services that run our image. */
  get names(): string[] {
    return ltsServices(this.#file).map(([name]) => name);
  }

  /** Our services that must be healthy before this one starts. */
  needsOf(name: string): string[] {
    return Object.keys(this.#service(name).depends_on ?? {}).filter((needed) => this.names.includes(needed));
  }

  /** Published address. */
  get gateway(): string {
    return this.#addresses.get('job-client:7400') ?? '';
  }

  get postgres(): Postgres {
    if (this.#postgres === undefined) throw new Error('PostgreSQL was not started');
    return this.#postgres;
  }

  /** Replaces each host:port of a service in a text by its address on this machine. */
  translate(text: string): string {
    return text.replaceAll(/[a-z]+(?:-[a-z0-9]+)*:\d+/g, (address) => this.#addresses.get(address) ?? address);
  }

  /** Starts all services, each after those that it needs are healthy. */
  async upAll(): Promise<void> {
    const up = new Set<string>();
    while (up.size < this.names.length) {
      const ready = (name: string): boolean => this.needsOf(name).every((needed) => up.has(needed));
      const next = this.names.filter((name) => !up.has(name) && ready(name));
      if (next.length === 0) throw new Error('services wait for each other');
      for (const name of next) this.up(name);
      for (const name of next) {
        await this.becomesHealthy(name);
        up.add(name);
      }
    }
  }

  /** Runs lts in a service, like docker compose exec. */
  exec(name: string, args: readonly string[]): Promise<Ended> {
    return lts(args, { env: this.#environment(name) });
  }

  up(name: string): void {
    const { command = [] } = this.#service(name);
    // Leaves out the init, which only works as process 1.
    const [init, , node, main, ...more] = this.#image.entrypoint;
    if (
      init !== '/usr/bin/tini' ||
      node !== 'node' ||
      main === undefined ||
      this.#put(main, name) !== join(packageRoot, 'dist/services/cli/main.js')
    )
      throw new Error('the entry point is not lts');
    this.#processes.set(name, new ServiceProcess([...more, ...command], this.#environment(name)));
  }

  /** Runs the health check of the service with its time limit. */
  async healthy(name: string): Promise<boolean> {
    const { test, timeout } = this.#service(name).healthcheck;
    const [, program, ...args] = test.map((word) => this.translate(word.replace('127.0.0.1', name)));
    if (program !== 'curl') throw new Error(`the health check of ${name} does not run curl`);
    return new Promise((resolve) => {
      const options = { env: { ...process.env, ...this.#environment(name) }, timeout: secondsOf(timeout) * 1_000 };
      execFile(systemPart('curl'), args, options, (error) => resolve(error === null));
    });
  }

  /** Waits until the service is healthy. Fails at once when it has ended. */
  async becomesHealthy(name: string): Promise<void> {
    const process = this.#process(name);
    const check = async (): Promise<'healthy' | 'ended' | false> =>
      process.ended !== undefined ? 'ended' : (await this.healthy(name)) && 'healthy';
    const state = await eventually(check, { everyMs: 200, what: `${name} is healthy` }).catch(() => 'not healthy');
    if (state !== 'healthy') throw new Error(`${name} is ${state}: ${process.output.slice(-2_000)}`);
  }

  /** Sends SIGTERM and returns the exit code. Fails when the service exceeds its stop_grace_period. */
  down(name: string): Promise<number | null> {
    return this.#process(name).stop(secondsOf(this.#service(name).stop_grace_period) * 1_000);
  }

  async stop(): Promise<void> {
    for (const process of this.#processes.values()) process.kill();
    for (const process of this.#processes.values()) await process.exited();
    for (const server of this.#zookeepers) await server.stop();
    await this.#postgres?.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #startServers(): Promise<void> {
    const zookeepers = Object.keys(this.#file.services).filter((name) => name.startsWith('zookeeper-')).length;
    if (zookeepers > 0) this.#zookeepers = await ZooKeeperServer.startEnsemble(zookeepers);
    for (const [index, server] of this.#zookeepers.entries())
      this.#addresses.set(`zookeeper-${index + 1}:2181`, server.connect);
    const {
      POSTGRES_USER: user = '',
      POSTGRES_DB: database = '',
      POSTGRES_PASSWORD: secret = '',
    } = this.#service('postgres').environment;
    this.#postgres = await startPasswordPostgres(this.#folder, secret, user, database);
    this.#addresses.set('postgres:5432', `127.0.0.1:${this.#postgres.port}`);
  }

  #environment(name: string): Record<string, string> {
    const all = { ...this.#image.environment, ...this.#service(name).environment };
    // On loopback, reflection would be on by default.
    all['LTS_REFLECTION'] ??= 'false';
    return Object.fromEntries(Object.entries(all).map(([key, value]) => [key, this.#put(value, name)]));
  }

  /** Replaces hosts, ports and folders in a text by those of this machine. */
  #put(text: string, name: string): string {
    if (text === '/access') return this.#accessOf(name);
    if (text === '/data') return join(this.#folder, name);
    if (text.startsWith('/app/')) return join(packageRoot, text.slice('/app/'.length));
    return this.translate(text.replace(/^0\.0\.0\.0:/, `${name}:`));
  }

  /** The folder of this machine that the service sees as /access. */
  #accessOf(name: string): string {
    const mounts = (this.#service(name).volumes ?? []).map((volume) => volume.split(':'));
    const source = mounts.find(([, target]) => target === '/access')?.[0];
    if (this.#access === undefined || !source?.startsWith('./access/')) throw new Error(`${name} has no access folder`);
    return join(this.#access, source.slice('./access/'.length));
  }

  #service(name: string): ComposeService {
    const found = this.#file.services[name];
    if (found === undefined) throw new Error(`compose.yaml has no service ${name}`);
    return found;
  }

  #process(name: string): ServiceProcess {
    const found = this.#processes.get(name);
    if (found === undefined) throw new Error(`${name} was not started`);
    return found;
  }
}
