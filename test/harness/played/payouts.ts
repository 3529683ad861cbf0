import assert from 'node:assert/strict';
import { Client } from '@grpc/grpc-js';
import { onTestFinished } from 'vitest';
import type { JobInput, JobRetry } from '../../../services/job-client/index.ts';
import { DoNotRetry, type Runner, type RunnerWithOptions } from '../../../services/task-tracker/index.ts';
import { adviceFor } from '../../../shared/errors/force-advice.ts';
import type { LtsError } from '../../../shared/errors/lts-error.ts';
import { openClient } from '../../../shared/grpc/channel.ts';
import { methodNamed } from '../../../shared/grpc/contract.ts';
import { newId } from '../../../shared/ids.ts';
import { minuteMs, type PlayedWorker, Stage } from './stage.ts';

/** Pays to a name. A broken one fails without an effect, and a slow one takes ten minutes after its effect. */
export type Pay = (name: string) => Promise<void>;
export type RunnersOf = (pay: Pay) => Record<string, Runner | RunnerWithOptions>;

export const task = { task_id: 't', node_group: 'a' } as const;

/** A stage whose runners record their payments. The type `pay` pays to its payload. */
export class Payouts {
  readonly paid: string[] = [];
  readonly broken = new Set<string>();
  readonly slow = new Set<string>();
  readonly stage: Stage;
  readonly #runnersOf: RunnersOf;
  readonly #workers: PlayedWorker[] = [];

  private constructor(stage: Stage, runnersOf: RunnersOf) {
    [this.stage, this.#runnersOf] = [stage, runnersOf];
  }

  static async start(runnersOf: RunnersOf = () => ({}), postgresUrl?: string): Promise<Payouts> {
    const stage = await Stage.start(postgresUrl);
    onTestFinished(() => stage.close());
    return new Payouts(stage, runnersOf);
  }

  async startWorker(tags: string[] = [], group = 'a'): Promise<PlayedWorker> {
    const worker = await this.stage.startWorker(group, (host) => {
      const pay: Pay = async (name) => {
        if (this.broken.has(name)) throw new DoNotRetry(`the bank refuses ${name}`);
        this.paid.push(name);
        if (this.slow.has(name)) await host.spend(10 * minuteMs);
      };
      return { tags, runners: { pay: ({ job }) => pay(job.text()), ...this.#runnersOf(pay) } };
    });
    this.#workers.push(worker);
    return worker;
  }

  /** Replaces all workers by new ones without tags. */
  async deploy(): Promise<void> {
    for (const old of this.#workers.splice(0)) {
      await this.startWorker([], old.group);
      await this.stage.stop(old);
    }
    await this.stage.advance(minuteMs);
  }

  /** Submits a job, or triggers it if it is a schedule. Returns the id of its run a minute later. */
  async run(job: Partial<JobInput>): Promise<string> {
    const { client } = this.stage;
    await this.stage.during(client.submit({ ...task, ...job }));
    if (job.cron_expression) await this.stage.during(client.schedules.trigger(task));
    await this.stage.advance(minuteMs);
    return (await this.stage.during(client.get(task))).instance_id;
  }

  /** Returns the id of a part, by its name and those of the parts around it. */
  async part(parent: string, ...[name, ...inner]: string[]): Promise<string> {
    if (name === undefined) return parent;
    const { instances } = await this.stage.during(this.stage.client.list({ node_group: 'a', parent }));
    return this.part(instances.find(({ job }) => job?.task_id === name)?.instance_id ?? 'none', ...inner);
  }

  async stateOf(id: string): Promise<string> {
    return (await this.stage.during(this.stage.client.get({ instance_id: id }))).state.replace('INSTANCE_STATE_', '');
  }

  /** Retries a run. Returns the new one a minute later, with the warning and the payments since. */
  async retry(id: string, how: Partial<JobRetry> = {}): Promise<{ id: string; warning: string; paid: string[] }> {
    const before = this.paid.length;
    const { jobs } = await this.stage.during(this.stage.client.retry({ node_group: 'a', instance_id: id, ...how }));
    await this.stage.advance(minuteMs);
    return { id: jobs[0]?.new_instance_id ?? '', warning: jobs[0]?.message ?? '', paid: this.paid.slice(before) };
  }

  /** Returns the message with which a retry is refused unless forced. Throws if it pays, or gets another answer. */
  async refusalOf(id: string, how: Partial<JobRetry> = {}): Promise<string> {
    const before = this.paid.length;
    const answer = await this.retry(id, how).catch((error: unknown) => error);
    await this.stage.advance(minuteMs);
    assert.deepEqual(this.paid.slice(before), []);
    const { reason, message, forceReasons } = answer as LtsError;
    assert.equal(reason, 'NOT_CHANGEABLE');
    assert.ok(message.startsWith(`${forceReasons?.join(', ')}: `), message);
    assert.ok(message.endsWith(adviceFor(forceReasons ?? [])), message);
    return message;
  }

  repair(): void {
    this.broken.clear();
    this.slow.clear();
  }

  /** Delivers the success of a first attempt whose worker the tracker has given up. */
  async reportLate({ node, group }: PlayedWorker, id: string): Promise<void> {
    const { path, requestSerialize, responseDeserialize } = methodNamed('WorkerService/Work');
    const client = openClient(Client, this.stage.address);
    const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    stream.on('error', () => undefined).resume();
    stream.write({ hello: { node_id: node.nodeId, node_group: group, incarnation: newId(), work_threads: 1 } });
    await this.stage.settle();
    const result = { instance_id: id, attempt: 1, incarnation: node.incarnation, outcome: 'ATTEMPT_OUTCOME_SUCCESS' };
    stream.write({ results: { sequence: 1, results: [result] } });
    await this.stage.settle();
    stream.end({ goodbye: {} });
    await this.stage.settle();
    const attempts = await this.stage.during(this.stage.client.attempts({ instance_id: id, node_group: group }));
    assert.equal(attempts[0]?.late_outcome, 'ATTEMPT_OUTCOME_SUCCESS');
  }
}
