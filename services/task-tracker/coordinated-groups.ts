import { Client } from '@grpc/grpc-js';
import type { ClusterWatcher } from '../../shared/discovery/cluster-watcher.ts';
import { fromGrpcError } from '../../shared/errors/grpc-status.ts';
import { openClient } from '../../shared/grpc/channel.ts';
import type { ResponseOf } from '../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../shared/grpc/unary-call.ts';
import { LogThrottle } from '../../shared/log/log-throttle.ts';
import type { Logger } from '../../shared/log/logger.ts';
import type { Clock, Timer } from '../../shared/time/clock.ts';
import type { TaskTracker } from './task-tracker.ts';

export interface CoordinatedDeps {
  trackers: Pick<ClusterWatcher, 'live'>;
  access: string | undefined;
  /** Makes the coordinator of a group. Undefined if the group is not for this agent. */
  workerFor: (group: string) => TaskTracker | undefined;
  log: Logger;
  clock: Clock;
}

const roundMs = 1_000;
const callTimeoutMs = 5_000;
/** Time for which an idle coordinator stays in a group that does not need it. */
const lingerMs = 60_000;

/** Keeps a coordinator in each group for which a tracker wants one. The tracker decides which jobs it gets. */
export class CoordinatedGroups {
  readonly #deps: CoordinatedDeps;
  readonly #groups = new Map<string, { worker: TaskTracker; neededAt: number }>();
  readonly #clients = new Map<string, Client>();
  readonly #throttle: LogThrottle;
  #timer: Timer;
  #isDraining = false;
  #hasAnswer = false;

  constructor(deps: CoordinatedDeps) {
    this.#deps = deps;
    this.#throttle = new LogThrottle(deps.clock);
    this.#timer = deps.clock.after(roundMs, () => void this.#round());
  }

  get state(): { leaving: boolean; unready: string } {
    return { leaving: this.#isDraining, unready: this.#hasAnswer ? '' : 'no JobTracker answers' };
  }

  async drain(): Promise<void> {
    this.#isDraining = true;
    this.#timer.cancel();
    for (const client of this.#clients.values()) client.close();
    await Promise.all(Array.from(this.#groups.values(), ({ worker }) => worker.drain()));
  }

  async #round(): Promise<void> {
    const { trackers, clock } = this.#deps;
    const { live } = trackers;
    for (const [address, client] of this.#clients)
      if (!live.includes(address) && this.#clients.delete(address)) client.close();
    const answers = await Promise.all(live.map((address) => this.#neededAt(address)));
    if (this.#isDraining) return;
    this.#hasAnswer = answers.some(Boolean);
    for (const group of answers.flatMap((groups) => groups ?? [])) this.#keep(group);
    for (const { worker, neededAt } of this.#groups.values())
      if (worker.running === 0 && clock.monotonic() - neededAt > lingerMs) void worker.drain();
    this.#timer = clock.after(roundMs, () => void this.#round());
  }

  async #neededAt(address: string): Promise<string[] | undefined> {
    const call = { name: 'AdminService/ListNodes', request: { to_coordinate: true } } as const;
    const deadline = this.#deps.clock.now() + callTimeoutMs;
    try {
      const client = this.#clients.getOrInsertComputed(address, () => openClient(Client, address, this.#deps.access));
      const answer = await answerOf((done) => startCall(client, call, deadline, done));
      const { nodes } = answer as ResponseOf<typeof call.name>;
      return nodes.flatMap((node) => (node.needs_coordinator ? node.node_group : []));
    } catch (error) {
      this.#warn({ address }, error);
      return undefined;
    }
  }

  #keep(group: string): void {
    const known = this.#groups.get(group)?.worker;
    try {
      const worker = known ?? this.#deps.workerFor(group);
      if (worker === undefined) return;
      this.#groups.set(group, { worker, neededAt: this.#deps.clock.monotonic() });
      if (known === undefined) void this.#run(group, worker);
    } catch (error) {
      this.#warn({ group }, error);
    }
  }

  async #run(group: string, worker: TaskTracker): Promise<void> {
    const joining = this.#deps.clock.test?.watch(() => [`the coordinator that joins group ${group}`]);
    const stopWatching = (): void => joining?.cancel();
    worker.connected.then(stopWatching, stopWatching);
    try {
      await worker.start();
      await worker.closed;
    } catch (error) {
      this.#warn({ group }, error);
    }
    stopWatching();
    this.#groups.delete(group);
  }

  #warn(fields: object, error: unknown): void {
    const { message } = fromGrpcError(error);
    if (!this.#isDraining && this.#throttle.shouldLog(message))
      this.#deps.log.warn('coordinator.failed', { ...fields, why: message });
  }
}
