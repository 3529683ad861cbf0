import { requireOwnRole } from '../../shared/access/own-role.ts';
import type { Routes } from '../../shared/calls/routes.ts';
import { destinationOf } from '../../shared/calls/targets.ts';
import { formatAddress } from '../../shared/config/address.ts';
import { quoted } from '../../shared/errors/quoted.ts';
import { groupForm } from '../../shared/job/job-names.ts';
import { inNamespace } from '../../shared/namespace/names.ts';
import { joinMetrics, type TaskTracker } from '../task-tracker/index.ts';
import { Executor, type ExecutorDeps } from './executor.ts';
import { type Endpoint, ExecutorClient } from './executor-client.ts';
import { JobIds } from './job-ids.ts';
import type { NodeLookup } from './node-lookup.ts';
import type { Tokens } from './tokens.ts';

const maxExecutors = 1_000;
const maxNodeIdLength = 128;

export interface ExecutorsDeps extends Omit<ExecutorDeps, 'onWorkerEnded'> {
  /** The apps that may register. Empty means all. */
  apps: readonly string[];
  tokens: Tokens;
  routes: Routes;
  nodes: Pick<NodeLookup, 'hostOf'>;
}

/** Error for an executor that another bridge serves. Its refusal is routine. */
export class ServedElsewhere extends Error {}

/** The executors of this bridge, by app and host:port. */
export class Executors {
  readonly #deps: ExecutorsDeps & ExecutorDeps;
  readonly #known = new Map<string, Executor>();
  /** The counters of ended workers, so that the sums never fall. */
  #endedMetrics = '';
  #isDraining = false;

  constructor(deps: ExecutorsDeps) {
    this.#deps = { ...deps, onWorkerEnded: (worker) => this.#keepCounters(worker) };
  }

  get isDraining(): boolean {
    return this.#isDraining;
  }

  /**
   * Adds an executor or renews its registration. Rejects with the reason for a refusal.
   *
   * @param dialect undefined keeps that of an earlier registration
   */
  async register(app: string, address: string, dialect?: Pick<Endpoint, 'runPath' | 'library'>): Promise<void> {
    const { routes, nodes, clock } = this.#deps;
    const token = this.#tokenOf(app);
    const { url, nodeId, key } = locate(app, address);
    await routes.find(destinationOf(url));
    const host = this.#known.has(key) ? undefined : await nodes.hostOf(this.#groupOf(app), nodeId);
    if (this.#isDraining) throw new ServedElsewhere('this bridge is shutting down');
    let executor = this.#known.get(key);
    const endpoint: Endpoint = { runPath: 'run', ...executor?.client.endpoint, ...dialect, app, url, token };
    if (executor === undefined) {
      if (host !== undefined) throw new ServedElsewhere(`${nodeId} is online at the bridge on ${host}`);
      if (this.#known.size >= maxExecutors) throw new Error(`this bridge has ${maxExecutors} executors already`);
      const client = new ExecutorClient(endpoint, routes, clock);
      // One process may serve several apps, and its job ids hold for all of them.
      const jobIds = [...this.#known.values()].find((other) => other.nodeId === nodeId)?.jobIds ?? new JobIds();
      executor = new Executor(nodeId, client, jobIds, this.#deps, () => this.#known.delete(key));
      this.#known.set(key, executor);
    }
    requireSamePath(executor, url);
    executor.client.endpoint = endpoint;
    executor.registered();
  }

  /** Ends the registration of an executor. Throws if this bridge does not have it. */
  remove(app: string, address: string): void {
    const { url, nodeId, key } = locate(app, address);
    const executor = this.#known.get(key);
    if (executor === undefined) throw new ServedElsewhere(`${nodeId} is not registered at this bridge`);
    requireSamePath(executor, url);
    executor.leave('it has removed its registration');
  }

  /** Returns the metrics of all workers, added up for each app. */
  metrics(): string {
    const workers = [...this.#known.values()].flatMap((executor) => [...executor.workers]);
    return joinMetrics(this.#endedMetrics, ...workers.map((worker) => worker.metrics()));
  }

  /** Refuses further registrations, and shuts all workers down. Never rejects. */
  async drain(): Promise<void> {
    this.#isDraining = true;
    await Promise.all([...this.#known.values()].map((executor) => executor.drain()));
  }

  #groupOf(app: string): string {
    return inNamespace(this.#deps.worker.namespace ?? '', app);
  }

  /** Returns the token of an app that may register, and throws for any other. */
  #tokenOf(app: string): string {
    const { apps, tokens, worker } = this.#deps;
    const group = this.#groupOf(app);
    if (!groupForm.test(group))
      throw new Error(`the app ${quoted(app)} cannot be a group, which has 1 to 64 of A-Z a-z 0-9 . _ : -`);
    if (apps.length > 0 && !apps.includes(app)) throw new Error(`the app ${app} is not in --apps`);
    const token = tokens.of(app);
    if (token === undefined) throw new Error(`the app ${app} has no token in --token-file`);
    if (worker.access !== undefined) requireOwnRole(worker.access, 'this bridge', 'work', group);
    return token;
  }

  #keepCounters(worker: TaskTracker): void {
    const families = worker.metrics().split(/^(?=# HELP )/m);
    this.#endedMetrics = joinMetrics(this.#endedMetrics, ...families.filter((text) => / counter$/m.test(text)));
  }
}

/** Throws for a second executor behind the same proxy, which would get the polls and kills of the first one's runs. */
function requireSamePath({ nodeId, client }: Executor, url: URL): void {
  const { pathname } = client.endpoint.url;
  if (pathname !== url.pathname)
    throw new Error(`${nodeId} is registered with the path ${pathname}; each executor needs its own host or port`);
}

/** Parses the address of an executor. Throws if it is no plain URL. */
function locate(app: string, address: string): { url: URL; nodeId: string; key: string } {
  if (!/^https?:\/\/[^\s/?#@]+(?:\/[^\s?#]*)?$/i.test(address) || !URL.canParse(address))
    throw new Error('the address is no URL such as http://10.0.0.5:9999/, without user, query and fragment');
  const url = new URL(address.replace(/\/*$/, '/'));
  const nodeId = formatAddress(destinationOf(url));
  if (nodeId.length > maxNodeIdLength) throw new Error(`host and port have more than ${maxNodeIdLength} characters`);
  return { url, nodeId, key: `${app} ${nodeId}` };
}
