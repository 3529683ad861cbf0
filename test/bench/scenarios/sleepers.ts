import { JobClient, type NewJob } from '../../../services/job-client/index.ts';
import type { Queue__Output } from '../../../shared/grpc/generated/lts/v1/Queue.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Admin } from '../../harness/cluster/admin.ts';
import { eventually } from '../../kit/eventually.ts';
import type { OwnServer } from '../../kit/own-server.ts';
import { storeParent } from '../frame/disk.ts';
import { watchRss } from '../frame/memory.ts';
import { processorMs } from '../frame/processor.ts';
import type { Options } from '../options.ts';
import { startTrackers, type Trackers } from '../ours/servers.ts';
import { startStepWorker } from '../ours/step-worker.ts';
import { type Report, roundMs, table } from '../report.ts';
import { decimals, whole } from './numbers.ts';

const group = 'sleepers';
/** There is one workflow for this number of sleepers. */
const sleepersPerWorkflow = 10;
const batchJobs = 1_000;
const fillTimeoutMs = 1_200_000;
const approval: Partial<NewJob> = {
  workflow: {
    steps: [
      { name: 'ok', job: { wait: { approval: true, text: 'Pay out?' } } },
      { name: 'pay', job: { type: 'plain' }, after: 'ok' },
    ],
  },
};

/** The cost of one idle state. Processor time is in percent of a core. */
interface Cost {
  tracker_percent: number;
  store_percent: number;
  worker_percent: number;
  worker_mb: number;
  free_slots: number;
}

/** Measures what runs cost while they sleep or wait for an approval, and whether the workflows outlive their worker. */
export async function sleepers(options: Options): Promise<Report> {
  const { store, jobs, minutes } = options;
  const workflows = Math.ceil(jobs / sleepersPerWorkflow);
  const trackers = await startTrackers({ parent: storeParent(), store, trackers: 1, args: ['--lost-after', '2s'] });
  const stage = new Stage(trackers, minutes * 60_000);
  try {
    await stage.until(({ workers }) => workers === 1);
    const costs: [string, Cost][] = [['nothing', await stage.idleCost()]];
    await stage.submit('sleeper', jobs, { type: 'sleeper' });
    await stage.until(({ waiting }) => waiting === jobs);
    costs.push([`${whole(jobs)} runs sleep`, await stage.idleCost()]);
    const ids = await stage.submit('workflow', workflows, approval);
    await stage.until(({ waiting }) => waiting === jobs + workflows);
    costs.push([`${whole(workflows)} workflows wait for an approval, too`, await stage.idleCost()]);
    const backMs = await stage.replaceWorker(workflows);
    costs.push(['the same after their worker was killed', await stage.idleCost()]);
    const succeeded = await stage.approve(ids);
    const row = ([title, cost]: [string, Cost]): string[] => [
      title,
      ...[cost.tracker_percent, cost.store_percent, cost.worker_percent].map(decimals),
      ...[cost.worker_mb, cost.free_slots].map(whole),
    ];
    return {
      text: [
        `sleepers: ${store}; each state is watched for ${minutes} min`,
        table(['', 'tracker % of a core', 'PostgreSQL %', 'worker %', 'worker MB', 'free slots'], costs.map(row)),
        `a new worker had all workflows ${decimals(backMs / 1_000)} s after the kill; ${whole(succeeded)} succeeded after their approval`,
      ].join('\n'),
      json: { scenario: 'sleepers', store, jobs, workflows, succeeded, costs: costs.map(([, cost]) => cost) },
      fault: succeeded === workflows ? undefined : `${workflows - succeeded} approved workflows did not succeed`,
    };
  } finally {
    await stage.stop();
  }
}

/** One tracker, its only worker, and a client. */
class Stage {
  readonly #trackers: Trackers;
  readonly #watchMs: number;
  readonly #client: JobClient;
  readonly #admin: Admin;
  #worker: OwnServer;

  constructor(trackers: Trackers, watchMs: number) {
    this.#trackers = trackers;
    this.#watchMs = watchMs;
    this.#client = new JobClient({ trackers: trackers.addresses, submitTimeout: 120_000 });
    this.#admin = new Admin(trackers.addresses[0] ?? '');
    this.#worker = startStepWorker(trackers.addresses, group, 1);
  }

  async submit(name: string, count: number, work: Partial<NewJob>): Promise<string[]> {
    const numbers = Array.from({ length: count }, (_, number) => number);
    const submit = (number: number): Promise<{ instance_id: string }> =>
      this.#client.submit({ ...work, task_id: `${name}-${number}`, node_group: group });
    return (await inBatches(numbers, submit)).map(({ instance_id: id }) => id);
  }

  until(holds: (queue: Queue__Output) => boolean): Promise<Queue__Output> {
    const check = async (): Promise<Queue__Output | undefined> => {
      const queue = (await this.#admin.queues()).find(({ node_group: name }) => name === group);
      return queue && holds(queue) ? queue : undefined;
    };
    return eventually(check, { timeoutMs: fillTimeoutMs, everyMs: 200, what: 'the queue is as expected' });
  }

  /** Lets the processes settle for as long as they are then watched. */
  async idleCost(): Promise<Cost> {
    await systemClock.sleep(this.#watchMs);
    const pids = [this.#trackers.servers[0]?.pid, this.#trackers.postgres?.pid, this.#worker.pid];
    const times = (): number[] => pids.map((pid) => (pid === undefined ? 0 : processorMs(pid)));
    const [before, maxRssMb] = [times(), watchRss(this.#worker.pid)];
    await systemClock.sleep(this.#watchMs);
    const [tracker = 0, store = 0, worker = 0] = times().map((ms, i) =>
      roundMs((100 * (ms - (before[i] ?? 0))) / this.#watchMs),
    );
    const { free_slots: freeSlots } = await this.until(() => true);
    const percents = { tracker_percent: tracker, store_percent: store, worker_percent: worker };
    return { ...percents, worker_mb: Math.round(maxRssMb()), free_slots: freeSlots };
  }

  /** Kills the worker, and returns the time until another one runs all workflows. */
  async replaceWorker(workflows: number): Promise<number> {
    const killedAt = systemClock.monotonic();
    process.kill(this.#worker.pid, 'SIGKILL');
    await this.#worker.stop();
    await this.until(({ ready }) => ready === workflows);
    this.#worker = startStepWorker(this.#trackers.addresses, group, 2);
    await this.until(({ ready, executing }) => ready === 0 && executing === workflows);
    return systemClock.monotonic() - killedAt;
  }

  /** Approves the workflows, and counts those that succeed. */
  async approve(ids: readonly string[]): Promise<number> {
    const runs = ids.map((id) => ({ instance_id: id, node_group: group }));
    await inBatches(runs, (run) => this.#client.workflows.approve(run, { step: 'ok' }), 50);
    await this.until(({ ready, executing }) => ready + executing === 0);
    const ended = await inBatches(runs, (run) => this.#client.get(run), 50);
    return ended.filter(({ state }) => state === 'INSTANCE_STATE_SUCCEEDED').length;
  }

  async stop(): Promise<void> {
    this.#admin.close();
    await this.#client.close();
    await this.#worker.stop();
    await this.#trackers.stop();
  }
}

async function inBatches<T, R>(items: readonly T[], call: (item: T) => Promise<R>, size = batchJobs): Promise<R[]> {
  const results: R[] = [];
  for (let from = 0; from < items.length; from += size)
    results.push(...(await Promise.all(items.slice(from, from + size).map(call))));
  return results;
}
