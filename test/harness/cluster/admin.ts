import { credentials } from '@grpc/grpc-js';
import { channelAccess, serverName } from '../../../shared/access/access.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type { Attempt__Output } from '../../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { GetClusterResponse__Output } from '../../../shared/grpc/generated/lts/v1/GetClusterResponse.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { ListInstancesRequest } from '../../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import type { ListInstancesResponse__Output } from '../../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import type { Node__Output } from '../../../shared/grpc/generated/lts/v1/Node.ts';
import type { OwedFeedback__Output } from '../../../shared/grpc/generated/lts/v1/OwedFeedback.ts';
import type { Queue__Output } from '../../../shared/grpc/generated/lts/v1/Queue.ts';
import { clientOptions } from '../../../shared/grpc/options.ts';

type Answer<Res> = (error: unknown, response?: Res) => void;

/** Reads the status of one tracker through its AdminService. */
export class Admin {
  readonly address: string;
  readonly #client: InstanceType<typeof contract.AdminService>;
  readonly #timeoutMs: number;

  /**
   * @param timeoutMs longest time for one call
   * @param access folder with certificates and token. Undefined means plain text
   */
  constructor(address: string, timeoutMs = 20_000, access?: string) {
    this.address = address;
    this.#timeoutMs = timeoutMs;
    this.#client = new contract.AdminService(address, access ? channelAccess(access) : credentials.createInsecure(), {
      ...clientOptions,
      ...(access ? { 'grpc.ssl_target_name_override': serverName } : {}),
      'grpc.max_reconnect_backoff_ms': 200,
      'grpc.use_local_subchannel_pool': 1,
    });
  }

  cluster(): Promise<GetClusterResponse__Output> {
    return ask((done) => this.#client.getCluster({}, this.#soon(), done), 'GetCluster');
  }

  async instance(instanceId: string): Promise<Instance__Output> {
    const { instance } = await ask<{ instance: Instance__Output | null }>(
      (done) => this.#client.getInstance({ instance_id: instanceId }, this.#soon(), done),
      'GetInstance',
    );
    if (instance === null) throw new Error(`GetInstance gave nothing for ${instanceId}`);
    return instance;
  }

  /** All instances that match, newest first. */
  async instances(filter: ListInstancesRequest = {}): Promise<Instance__Output[]> {
    const all: Instance__Output[] = [];
    let token = '';
    do {
      const request = { ...filter, page_size: 1_000, page_token: token };
      const page = await ask<ListInstancesResponse__Output>(
        (done) => this.#client.listInstances(request, this.#soon(), done),
        'ListInstances',
      );
      all.push(...page.instances);
      token = page.next_page_token;
    } while (token !== '');
    return all;
  }

  async attempts(instanceId: string): Promise<Attempt__Output[]> {
    return (
      await ask<{ attempts: Attempt__Output[] }>(
        (done) => this.#client.listAttempts({ instance_id: instanceId }, this.#soon(), done),
        'ListAttempts',
      )
    ).attempts;
  }

  /** The first page of the log of a run. */
  async logs(instanceId: string): Promise<{ text: string }[]> {
    const request = { instance_id: instanceId, page_size: 1_000 };
    return (
      await ask<{ lines: { text: string }[] }>((done) => this.#client.listLogs(request, this.#soon(), done), 'ListLogs')
    ).lines;
  }

  async queues(): Promise<Queue__Output[]> {
    return (
      await ask<{ queues: Queue__Output[] }>((done) => this.#client.listQueues({}, this.#soon(), done), 'ListQueues')
    ).queues;
  }

  async nodes(): Promise<Node__Output[]> {
    return (await ask<{ nodes: Node__Output[] }>((done) => this.#client.listNodes({}, this.#soon(), done), 'ListNodes'))
      .nodes;
  }

  async feedback(group: string): Promise<OwedFeedback__Output[]> {
    const request = { submit_node_group: group };
    return (
      await ask<{ entries: OwedFeedback__Output[] }>(
        (done) => this.#client.listFeedback(request, this.#soon(), done),
        'ListFeedback',
      )
    ).entries;
  }

  /** Returns whether the node was not drained before. */
  async drain(nodeId: string): Promise<boolean> {
    return (
      await ask<{ changed: boolean }>(
        (done) => this.#client.drainNode({ node_id: nodeId }, this.#soon(), done),
        'DrainNode',
      )
    ).changed;
  }

  /** Returns whether the node was drained before. */
  async undrain(nodeId: string): Promise<boolean> {
    return (
      await ask<{ changed: boolean }>(
        (done) => this.#client.undrainNode({ node_id: nodeId }, this.#soon(), done),
        'UndrainNode',
      )
    ).changed;
  }

  /** Returns the reasons why an instance does not run. */
  async explain(instanceId: string): Promise<string[]> {
    const request = { instance_id: instanceId };
    return (
      await ask<{ causes: { reason: string }[] }>(
        (done) => this.#client.explainInstance(request, this.#soon(), done),
        'ExplainInstance',
      )
    ).causes.map(({ reason }) => reason);
  }

  close(): void {
    this.#client.close();
  }

  #soon(): { deadline: number } {
    return { deadline: Date.now() + this.#timeoutMs };
  }
}

function ask<Res>(send: (done: Answer<Res>) => unknown, what: string): Promise<Res> {
  return new Promise((resolve, reject) => {
    send((error, response) => {
      if (error instanceof Error) reject(error);
      else if (response === undefined) reject(new Error(`${what} gave no answer`));
      else resolve(response);
    });
  });
}
