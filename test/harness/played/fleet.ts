import { onTestFinished } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import type { Allocate, RunnerContext, TaskTrackerOptions } from '../../../services/task-tracker/index.ts';
import { Client } from '@grpc/grpc-js';
import { openClient } from '../../../shared/grpc/channel.ts';
import type { UnaryName } from '../../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';
import { type PlayedWorker, Stage } from './stage.ts';

/** Workers of the group `g` that record where each job runs. */
export class Fleet {
  readonly stage: Stage;
  /** Nodes on which each attempt throws. */
  readonly broken = new Set<string>();
  allocate: Allocate | undefined;
  readonly #effects: { task: string; shard: number; node: string }[] = [];

  private constructor(stage: Stage) {
    this.stage = stage;
  }

  static async open(postgresUrl?: string): Promise<Fleet> {
    const stage = await Stage.start(postgresUrl);
    onTestFinished(() => stage.close());
    return new Fleet(stage);
  }

  async start(node: string, options: Partial<TaskTrackerOptions> = {}): Promise<PlayedWorker> {
    const run = ({ rootTaskId: task, shard }: RunnerContext): void => {
      this.#effects.push({ task, shard: shard.index, node });
      if (this.broken.has(node)) throw new Error('broken');
    };
    const runners = { default: { run, ...(this.allocate && { allocate: this.allocate }) } };
    return this.do(this.stage.startWorker('g', () => ({ nodeId: node, runners, ...options })));
  }

  async submit(task_id: string, job: Partial<JobInput>): Promise<string> {
    return (await this.do(this.stage.client.submit({ task_id, node_group: 'g', ...job }))).instance_id;
  }

  /** Returns the nodes of the attempts since the last call, by task, in the order of shards and then of time. */
  ran(): Record<string, string> {
    const nodes: Record<string, string> = {};
    for (const { task, node } of this.#effects.splice(0).toSorted((a, b) => a.shard - b.shard))
      nodes[task] = (nodes[task] ?? '') + node;
    return nodes;
  }

  async do<T>(call: Promise<T>): Promise<T> {
    const result = await this.stage.during(call);
    await this.stage.settle();
    return result;
  }

  call(name: UnaryName, request: object): Promise<unknown> {
    const client = openClient(Client, this.stage.address);
    onTestFinished(() => client.close());
    return this.do(answerOf((answer) => startCall(client, { name, request }, Infinity, answer)));
  }
}
