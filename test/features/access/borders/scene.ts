import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, Metadata } from '@grpc/grpc-js';
import type { JWK } from 'jose';
import { DoNotRetry, type RunnerContext, TaskTracker } from '../../../../services/task-tracker/index.ts';
import { makeToken } from '../../../../shared/access/authority.ts';
import { fromGrpcError } from '../../../../shared/errors/grpc-status.ts';
import { openForwardingClient } from '../../../../shared/grpc/channel.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../../../shared/grpc/unary-call.ts';
import { newId } from '../../../../shared/ids.ts';
import { checkJob } from '../../../../shared/job/check-job.ts';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { inNamespace } from '../../../../shared/namespace/names.ts';
import { eventually } from '../../../kit/eventually.ts';
import { lts } from '../../../kit/lts.ts';
import { ServiceProcess } from '../../../kit/service-process.ts';

/** Set if the callers have their roles in a whole namespace. */
const namespace = process.env['TEST_BORDERS_NAMESPACE'] ?? '';
/** The group of the callers. */
export const own = inNamespace(namespace, 'shop');
/** The groups of their roles. */
export const granted = namespace === '' ? own : inNamespace(namespace, '*');
/** A group of which they must learn nothing, not even the name. */
export const foreign = namespace === '' ? 'vault' : `${namespace}2:shop`;
/** A group that jobs of an administrator in their group lead to, by a step or a result. */
export const linked = 'depot';
/** Stands in all data of the foreign group. */
export const marker = 'classified';

const today = new Date();
/** The schedules fire once a year, about half a year from now. */
export const nextFire = Date.UTC(today.getUTCFullYear(), today.getUTCMonth() + 6);
export const yearly = { cron_expression: `0 0 1 ${new Date(nextFire).getUTCMonth() + 1} *` };
const inLinked = { name: 'there', job: { node_group: linked, type: 'echo' } };
const failing = { name: 'first', job: { type: 'fail' } };
const toLinked = { need_feedback: true, submit_node_group: linked };

/** Tasks and runs of one group. */
export interface Things {
  tasks: string[];
  runs: string[];
}

/** An attempt that is running. */
export interface Attempt {
  instance_id: string;
  fencing_token: number;
}

/** A JobTracker and a gateway in processes of their own, with tokens, and a worker with all rights in each group. */
export class Scene {
  readonly folder = mkdtempSync(join(tmpdir(), 'lts-borders-'));
  readonly access = join(this.folder, 'access');
  readonly addresses = { gateway: '', tracker: '' };
  /** The running attempts of the type `stay`, by their tasks. */
  readonly staying = new Map<string, Attempt>();
  readonly #processes: ServiceProcess[] = [];
  readonly #workers: TaskTracker[] = [];
  readonly #clients = new Map<string, Client>();
  #admin = '';

  async start(): Promise<void> {
    await lts(['access', 'init', '--dir', this.access]);
    const keys = join(this.access, 'worker');
    writeFileSync(join(keys, 'token'), await this.token('work', 'submit'));
    this.#admin = await this.token('administer');
    this.addresses.tracker = await this.#service('job-tracker', 'tracker');
    this.addresses.gateway = await this.#service('job-client', 'gateway', '--trackers', this.addresses.tracker);
    for (const nodeGroup of [own, foreign, linked]) {
      const worker = new TaskTracker({
        trackers: [this.addresses.tracker],
        access: keys,
        nodeGroup,
        nodeId: nodeGroup === foreign ? `${marker}-node` : nodeGroup,
        release: nodeGroup === foreign ? marker : '1',
        workThreads: 64,
        runners: this.#runners(),
        allow: { programs: ['sh'], targets: ['127.0.0.1'] },
        dataDir: join(this.folder, nodeGroup),
        graceMs: 0,
        log: silentLogger,
      });
      this.#workers.push(worker);
      await worker.start();
      await worker.connected;
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.drain()));
    for (const client of this.#clients.values()) client.close();
    for (const process of this.#processes.toReversed()) await process.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** A token whose name is its roles. */
  token(...roles: string[]): Promise<string> {
    const secret = JSON.parse(readFileSync(join(this.access, 'authority/signing.json'), 'utf8')) as JWK;
    return makeToken(secret, { name: roles.join('+'), roles, now: Date.now(), validMs: 3_600_000 });
  }

  client(address: string): Client {
    const client = this.#clients.get(address) ?? openForwardingClient(address, join(this.access, 'admin'));
    this.#clients.set(address, client);
    return client;
  }

  /** Rejects with an LtsError. */
  call<Name extends UnaryName>(
    address: string,
    token: string,
    name: Name,
    request: RequestOf<Name> | Buffer,
  ): Promise<ResponseOf<Name>> {
    const call = { name, request, metadata: bearer(token) };
    return answerOf((answer) => startCall(this.client(address), call, Date.now() + 120_000, answer)).catch(
      (error: unknown) => Promise.reject(fromGrpcError(error)),
    ) as Promise<ResponseOf<Name>>;
  }

  /** Calls the tracker as an administrator. */
  admin<Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> {
    return this.call(this.addresses.tracker, this.#admin, name, request);
  }

  /** Submits as an administrator, and returns the id. */
  async submit(group: string, task: string, job: Job): Promise<string> {
    const whole = checkJob({ ...job, node_group: group, task_id: task, instance_id: newId() });
    await this.admin('JobService/SubmitJob', { job: whole });
    return whole.instance_id ?? '';
  }

  /** Submits as an administrator, and waits for the end. */
  async run(group: string, task: string, job: Job): Promise<string> {
    const id = await this.submit(group, task, job);
    const read = (): Promise<ResponseOf<'AdminService/GetInstance'>> =>
      this.admin('AdminService/GetInstance', { instance_id: id, wait: 10_000 });
    await eventually(async () => ((await read()).instance?.ended_at ?? 0) > 0, { what: `the end of ${task}` });
    return id;
  }

  /** Starts a run that goes on until it is cancelled. */
  async stay(group: string, task: string): Promise<Attempt> {
    await this.submit(group, task, { type: 'stay' });
    return eventually(() => this.staying.get(task), { what: `the start of ${task}` });
  }

  /** Fills the foreign group with one thing of each kind. The first run has a part that has succeeded. */
  async foreignThings(): Promise<Things> {
    const data = { payload: Buffer.from(marker), ext_params: { key: marker } };
    const name = (what: string): string => `${marker}-${what}`;
    const results = { need_feedback: true, submit_node_group: foreign };
    const runs = [
      await this.run(foreign, name('parts'), { type: 'parts', ...results }),
      await this.run(foreign, name('failed'), { type: 'fail', ...data }),
      await this.submit(foreign, name('waiting'), { type: marker, trigger_time: Date.now() + 86_400_000, ...data }),
      await this.submit(foreign, name('ready'), { type: marker }),
      await this.#held(foreign, name('held'), { name: 'there', job: { type: 'echo' } }),
    ];
    const tasks = [name('active'), name('suspended')];
    for (const task of tasks) runs.push(await this.submit(foreign, task, { type: 'echo', ...yearly, ...data }));
    await this.admin('ScheduleService/SuspendSchedule', { node_group: foreign, task_id: name('suspended') });
    const jobs = [{ node_group: foreign, task_id: name('declared'), type: 'echo', ...yearly }];
    await this.admin('ScheduleService/ApplyDefinitions', { node_group: foreign, owner: 'app', revision: 1, jobs });
    await this.admin('AdminService/SetGroupLimits', { node_group: foreign, limits: { max_running: 50 } });
    await this.admin('AdminService/SetKeyLimits', {
      node_group: foreign,
      limit_key: name('key'),
      limits: { max_running: 5 },
    });
    return { tasks: [...tasks, name('failed')], runs };
  }

  /** Makes jobs in the own group that lead to the linked one, and have not got there yet. */
  async linkedThings(prefix: string): Promise<Things> {
    const after = { workflow: { steps: [failing, { ...inLinked, after: [{ step: 'first' }] }] } };
    const name = (what: string): string => `${prefix}-${what}`;
    const runs = [await this.run(own, name('failed'), after), await this.#held(own, name('held'), inLinked)];
    await this.submit(own, name('step'), { ...yearly, workflow: { steps: [inLinked] } });
    await this.submit(own, name('result'), { ...yearly, type: 'echo', ...toLinked });
    await this.admin('ScheduleService/SuspendSchedule', { node_group: own, task_id: name('result') });
    return { tasks: [name('step'), name('result')], runs };
  }

  /** All runs of a group with their jobs and parts. */
  async runsOf(group: string): Promise<Instance__Output[]> {
    const runs: Instance__Output[] = [];
    const request = { node_group: group, with_parts: true, with_jobs: true, page_size: 1_000 };
    for (let token: string | undefined = ''; token !== undefined;) {
      const page: ResponseOf<'AdminService/ListInstances'> = await this.admin('AdminService/ListInstances', {
        ...request,
        page_token: token,
      });
      runs.push(...page.instances);
      token = page.next_page_token || undefined;
    }
    return runs;
  }

  /** All that the cluster holds for the groups other than the own one. */
  async othersState(): Promise<unknown> {
    const { queues } = await this.admin('AdminService/ListQueues', {});
    const { nodes } = await this.admin('AdminService/ListNodes', {});
    const stateOf = async (group: string): Promise<object> => ({
      runs: (await this.runsOf(group)).map((run) => ({ ...run, progress: 0, progress_text: '' })),
      ...(await this.admin('ScheduleService/ListSchedules', { node_group: group, with_jobs: true })),
      results: (await this.admin('AdminService/ListFeedback', { submit_node_group: group })).entries,
      limits: queues.find((queue) => queue.node_group === group)?.limits,
      keys: (await this.admin('AdminService/ListKeys', { node_group: group })).keys,
      nodes: nodes.flatMap((node) => (node.node_group === group ? [[node.node_id, node.state]] : [])),
    });
    return { [foreign]: await stateOf(foreign), [linked]: await stateOf(linked) };
  }

  /** A workflow that waits for a user, because its first step has failed. */
  async #held(group: string, task: string, next: typeof failing): Promise<string> {
    const steps = [failing, { ...next, after: [{ step: 'first' }] }];
    const id = await this.submit(group, task, { workflow: { steps, on_failure: 'FAILURE_ACTION_HOLD' } });
    const failed = { parent: id, states: ['INSTANCE_STATE_FAILED' as const] };
    await eventually(async () => (await this.admin('AdminService/ListInstances', failed)).instances.length > 0);
    return id;
  }

  async #service(command: string, folder: string, ...flags: string[]): Promise<string> {
    const places = ['--access', join(this.access, folder), '--data-dir', join(this.folder, folder)];
    const process = new ServiceProcess([command, '--listen', '127.0.0.1:0', ...places, ...flags]);
    this.#processes.push(process);
    return process.address();
  }

  #runners(): Record<string, (context: RunnerContext) => unknown> {
    const echo = ({ job, log }: RunnerContext): string => {
      const text = job.nodeGroup === foreign ? marker : 'done';
      log.info(text);
      return text;
    };
    return {
      echo,
      fail: (context) => Promise.reject(new DoNotRetry(echo(context))),
      parts: async ({ runParts }) => {
        await runParts('parts', [{ name: 'part', type: 'echo' }]);
      },
      stay: ({ job, instanceId, fencingToken, signal }) => {
        this.staying.set(job.taskId, { instance_id: instanceId, fencing_token: fencingToken });
        return new Promise((resolve) => signal.addEventListener('abort', resolve));
      },
    };
  }
}

export function bearer(token: string): Metadata {
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${token}`);
  return metadata;
}
