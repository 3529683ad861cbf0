import { Client, type ServiceError, status } from '@grpc/grpc-js';
import { onTestFinished } from 'vitest';
import { openClient } from '../../../shared/grpc/channel.ts';
import type { ResponseOf } from '../../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { systemClock } from '../../../shared/time/clock.ts';

/** A task as the console's JSON has it. */
export interface JsonTask {
  instance_id: string;
  attempt: number;
  fencing_token: string;
  job: { task_id: string; payload?: string; shard?: { index?: number; count: number }; inputs?: object };
  run_state?: { checkpoint?: string; signals?: Record<string, string> };
}

/** A worker that polls through the console, with nothing but HTTP and JSON. */
export class Poller {
  readonly #url: string;
  readonly #node: { node_group: string; node_id: string };

  constructor(consoleUrl: string, group: string, nodeId: string) {
    this.#url = consoleUrl.replace(/\/$/, '');
    this.#node = { node_group: group, node_id: nodeId };
  }

  /** Rejects with the reason and the message of a refusal. */
  async call<Reply>(method: string, request: object, signal?: AbortSignal): Promise<Reply> {
    const headers = { 'content-type': 'application/json' };
    const init = { method: 'POST', headers, body: JSON.stringify(request), signal: signal ?? null };
    const response = await fetch(`${this.#url}/lts.v1.${method}`, init);
    const body = (await response.json()) as { reason: string; message: string };
    if (!response.ok) throw new Error(`${response.status} ${body.reason}: ${body.message}`);
    return body as Reply;
  }

  async poll(request: object, signal?: AbortSignal): Promise<JsonTask[]> {
    const all = { ...this.#node, types: ['resize'], ...request };
    return (await this.call<{ tasks?: JsonTask[] }>('TaskService/TakeTasks', all, signal)).tasks ?? [];
  }

  /** Polls until there is a task. */
  async take(request: object = {}): Promise<JsonTask> {
    return (await this.poll(request))[0] ?? this.take(request);
  }

  extend(task: JsonTask, request: object = {}): Promise<{ stop?: string }> {
    return this.call('TaskService/ExtendTask', { ...this.named(task), ...request });
  }

  end(task: JsonTask, outcome: string, request: object = {}): Promise<{ was_over?: boolean }> {
    return this.call('TaskService/EndTask', { ...this.named(task), outcome, ...request });
  }

  exchange(request: object): Promise<{ tasks?: JsonTask[] }> {
    return this.call('TaskService/ExchangeTasks', { ...this.#node, ...request });
  }

  leave(request: object = {}): Promise<object> {
    return this.call('TaskService/LeaveGroup', { ...this.#node, ...request });
  }

  named({ instance_id, attempt, fencing_token }: JsonTask): object {
    return { ...this.#node, instance_id, attempt, fencing_token };
  }
}

/** Lets the jobs and shards of the types resize and crop succeed, by gRPC. Returns the growing list of their tasks. */
export function pollUntilEnd(address: string, group: string, access?: string): string[] {
  const client = openClient(Client, address, access);
  let isOver = false;
  onTestFinished(() => {
    isOver = true;
    client.close();
  });
  const done: string[] = [];
  const name = 'TaskService/ExchangeTasks';
  const exchange = async (ends: object[]): Promise<void> => {
    const request = {
      node_group: group,
      node_id: 'poller',
      poll: { types: ['resize', 'crop'], shards: true, wait: 200 },
      ends,
    };
    const reply = await answerOf((answer) => startCall(client, { name, request }, Infinity, answer)).catch(
      async (error: ServiceError) => {
        // A tracker listens before it has loaded its partitions.
        if (!isOver && error.code !== status.UNAVAILABLE) throw error;
        await systemClock.sleep(50);
      },
    );
    if (isOver) return undefined;
    if (reply === undefined) return exchange(ends);
    const { tasks } = reply as ResponseOf<typeof name>;
    done.push(...tasks.map(({ job }) => job?.task_id ?? ''));
    return exchange(tasks.map((task) => ({ ...task, outcome: 'ATTEMPT_OUTCOME_SUCCESS' })));
  };
  void exchange([]);
  return done;
}
