import type { Client } from '@grpc/grpc-js';
import type { ClusterWatcher } from '../../shared/discovery/cluster-watcher.ts';
import { openClient } from '../../shared/grpc/channel.ts';
import { contract } from '../../shared/grpc/contract.ts';
import type { ResponseOf } from '../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../shared/grpc/unary-call.ts';
import type { Clock } from '../../shared/time/clock.ts';

/** Time for a lookup. An executor waits 3 s for the answer to its registration. */
const lookupTimeoutMs = 1_500;
const ownerPollMs = 50;
const connectedStates: ReadonlySet<string> = new Set(['NODE_STATE_ONLINE', 'NODE_STATE_BLOCKED', 'NODE_STATE_DRAINED']);

/** Asks the owner of a group which workers it has. */
export class NodeLookup {
  readonly #owners: ClusterWatcher;
  readonly #access: string | undefined;
  readonly #clock: Clock;

  constructor(owners: ClusterWatcher, access: string | undefined, clock: Clock) {
    this.#owners = owners;
    this.#access = access;
    this.#clock = clock;
  }

  /** Returns the host of the process that is connected as this worker. Undefined if none is, or no owner answers. */
  async hostOf(group: string, nodeId: string): Promise<string | undefined> {
    const deadline = this.#clock.now() + lookupTimeoutMs;
    for (let waitedMs = 0; !this.#owners.connected && waitedMs < lookupTimeoutMs / 2; waitedMs += ownerPollMs)
      await this.#clock.sleep(ownerPollMs);
    const owner = this.#owners.ownerOf(group);
    if (owner === undefined) return undefined;
    const client: Client = openClient(contract.AdminService, owner, this.#access);
    try {
      const call = { name: 'AdminService/ListNodes', request: {} } as const;
      const response = await answerOf((answer) => startCall(client, call, deadline, answer));
      return (response as ResponseOf<typeof call.name>).nodes.find(
        ({ kind, node_group, node_id, state }) =>
          kind === 'NODE_KIND_TASK_TRACKER' && node_group === group && node_id === nodeId && connectedStates.has(state),
      )?.host;
    } catch {
      return undefined;
    } finally {
      client.close();
    }
  }
}
