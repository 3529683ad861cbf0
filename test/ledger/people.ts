import type { JobClient, JobInput } from '../../services/job-client/index.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { type Action, type Application, type RootJob, treeOf } from './application.ts';
import { rootJobOf } from './jobs.ts';
import type { Ledger } from './ledger.ts';
import { retentionMs } from '../harness/played/played-tracker.ts';
import type { Stage } from '../harness/played/stage.ts';

/** Reasons for which a call may be refused, because its job is in another state. */
const refusals: ReadonlySet<string> = new Set(['NOT_CHANGEABLE', 'INSTANCE_NOT_FOUND', 'NOT_FOUND']);

/** Users who submit the jobs of an application, answer its waits and operate it. They name jobs by their tasks. */
export class People {
  readonly #application: Application;
  readonly #stage: Stage;
  readonly #client: JobClient;
  readonly #ledger: Ledger;
  readonly #sent = new Map<string, { job: JobInput; at: number }>();
  /** Waits of the present runs that have their signal or decision. */
  readonly #answered = new Set<string>();
  /** Ids of the runs that have ended, each with its task. */
  readonly #ended = new Map<string, string>();
  /** Runs with a confirmed signal that no runner waits for. */
  readonly #noted = new Set<string>();
  readonly #suspended = new Set<string>();

  constructor(application: Application, stage: Stage, ledger: Ledger) {
    [this.#application, this.#stage, this.#client, this.#ledger] = [application, stage, stage.client, ledger];
    stage.client.onResult(({ instance_id: id, task_id: task, state }) => this.#onEnd(id, task, state));
  }

  async #onEnd(id: string, task: string, state: string): Promise<void> {
    const ledger = this.#ledger;
    if (this.#ended.has(id)) return;
    this.#ended.set(id, task);
    ledger.write('ended', task, state);
    if (state === 'INSTANCE_STATE_FAILED') ledger.write('failed', id);
    for (const name of this.#answered) if (name.startsWith(task)) this.#answered.delete(name);
    if (!this.#noted.has(id)) return;
    if ((await this.#client.get({ instance_id: id })).run_state?.unseen_signals.includes('note'))
      ledger.write('seen', task);
  }

  async apply(): Promise<void> {
    const jobs = this.#application.jobs.filter(({ scheduled }) => scheduled).map(rootJobOf);
    const handler = { node_group: 'a', type: '*', handler_type: 'alarm' };
    for (const node_group of ['a', 'b']) {
      await this.#client.limits.setKey({ node_group, limit_key: 'ordered', in_order: true });
      await this.#client.limits.setKey({ node_group, limit_key: 'limited', max_running: 1 });
    }
    await this.#client.apply({ owner: 'app', revision: 1, jobs, failure_handlers: [handler] });
  }

  async submit(root: RootJob): Promise<void> {
    const job = rootJobOf(root);
    const { instance_id } = await this.#client.submit(job);
    this.#sent.set(root.name, { job: { ...job, instance_id }, at: this.#stage.clock.now() });
  }

  async resend(): Promise<void> {
    for (const { job, at } of this.#sent.values())
      if (this.#stage.clock.now() - at < retentionMs / 2) await this.#client.submit(job);
  }

  /** Gives each signal and decision that has not been accepted yet, and resumes the schedules. */
  async answer(): Promise<void> {
    const client = this.#client;
    for (const task_id of this.#suspended) await client.schedules.resume({ node_group: 'a', task_id });
    this.#suspended.clear();
    for (const root of this.#application.jobs)
      for (const { name, kind, lines } of treeOf(root)) {
        const run = { node_group: 'a', task_id: root.name };
        const isDecision = kind === 'approved' || kind === 'rejected';
        if (this.#answered.has(name) || !(isDecision || kind === 'signal' || lines?.includes('signal'))) continue;
        // A decision that is repeated succeeds also after its run has ended.
        if (isDecision && (await client.list({ ...run, states: ['EXECUTING'] })).instances.length === 0) continue;
        const decide = kind === 'approved' ? 'approve' : 'reject';
        this.#answered.add(name);
        if (!(await isAccepted(isDecision ? client.workflows[decide](run, { step: name }) : client.signal(run, name))))
          this.#answered.delete(name);
        else if (kind === 'approved') this.#ledger.write('approved', name);
        if (this.#answered.has(name)) await this.#stage.settle();
      }
  }

  async act(action: Action, root: RootJob): Promise<void> {
    const [client, ledger, run] = [this.#client, this.#ledger, { node_group: 'a', task_id: root.name }];
    const last = [...this.#ended].findLast(([, task]) => task === root.name)?.[0];
    const submit = async (replaces: boolean): Promise<void> => {
      if (root.scheduled || !this.#sent.has(root.name)) return;
      const { outcome, existing_instance_id: replaced } = await client.submit({
        ...rootJobOf(root),
        replace_on_exist: replaces,
      });
      if (outcome.endsWith('REPLACED')) await this.#onEnd(replaced, root.name, 'INSTANCE_STATE_REPLACED');
      if (!outcome.endsWith('DUPLICATE_IGNORED')) ledger.write('again', root.name);
    };
    const acts: Record<Action, () => Promise<unknown>> = {
      retry: async () => last && this.#retry({ node_group: 'a', instance_id: last, from_start: true }),
      retryFailed: async () =>
        ledger.entries.some(({ subject }) => subject === last) &&
        this.#retry({ node_group: 'a', instance_id: last ?? '' }),
      retryFilter: async () => {
        // Whether an urgent job passes one that is retried just before it would depend on the timing.
        const key = { node_group: 'a', limit_key: 'ordered' };
        await client.limits.setKey({ ...key, paused: true });
        for (const node_group of ['b', 'a']) await this.#retry({ node_group, states: ['INSTANCE_STATE_FAILED'] });
        await client.limits.setKey({ ...key, paused: false });
      },
      cancel: async () => {
        if (root.scheduled) await isAccepted(client.schedules.delete(run));
        await client.cancel(run);
        ledger.write('stopped', root.name);
      },
      replace: () => submit(true),
      duplicate: () => submit(false),
      suspend: () => client.schedules.suspend(run).then(() => this.#suspended.add(root.name)),
      note: async () => {
        this.#noted.add(await client.signal(run, 'note'));
        ledger.write('noted', root.name);
      },
    };
    if (action === 'cancel') this.#suspended.delete(root.name);
    await isAccepted(acts[action]());
  }

  async #retry(request: Parameters<JobClient['retry']>[0]): Promise<void> {
    this.#ledger.isRepaired = true;
    for (const { outcome, instance } of (await this.#client.retry(request)).jobs)
      if (outcome === 'RETRY_OUTCOME_ACCEPTED')
        this.#ledger.write(request.from_start ? 'again' : 'continued', instance?.job?.task_id ?? '');
  }
}

async function isAccepted(call: Promise<unknown>): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (error) {
    if (error instanceof LtsError && refusals.has(error.reason)) return false;
    throw error;
  }
}
