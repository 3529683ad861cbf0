import { JobClient, type NewJob } from '../../../services/job-client/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Admin } from '../../harness/cluster/admin.ts';
import { type Cluster, group } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { checkRanOnce } from './ran-once.ts';
import { say, showElection, showQueues } from './show.ts';

export const slotsPerWorker = 4;
const everyMs = 200;

/** The steps of the demo, in their order. All jobs go through the JobClient. */
export class Scenes {
  readonly #cluster: Cluster;
  readonly #client: JobClient;
  readonly #admin: Admin;
  readonly #submitted: string[] = [];
  /** Tasks whose success has arrived. A result may be delivered more than once. */
  readonly #reported = new Set<string>();
  #leader = '';

  constructor(cluster: Cluster, gateway: string) {
    this.#cluster = cluster;
    this.#client = new JobClient({ gateway, nodeGroup: 'shop' });
    this.#admin = new Admin(gateway);
  }

  async election(): Promise<void> {
    say('\n1. The JobTrackers have elected a leader in ZooKeeper, which has divided the partitions.');
    this.#leader = await eventually(() => showElection(this.#admin), { everyMs, what: 'a leader' });
  }

  async queues(): Promise<void> {
    say('\n2. Jobs wait for their time, are ready for a slot, or execute. Results wait for their receiver.');
    await this.#submit(5, { type: 'quick' });
    await this.#untilQueued('feedback', 5);
    const gate = this.#cluster.gate('queues');
    await this.#submit(20, { type: 'hold', payload: gate.path });
    const timed = await this.#submit(3, { type: 'quick', trigger_time: systemClock.now() + 3_600_000 });
    await this.#untilQueued('waiting', 3);
    await this.#untilQueued('executing', 2 * slotsPerWorker);
    await showQueues(this.#admin);
    gate.open();
    for (const id of timed) await this.#lts('job', 'run-now', id);
    this.#client.onResult(({ task_id, state }) => {
      if (state === 'INSTANCE_STATE_SUCCEEDED') this.#reported.add(task_id);
    });
  }

  async failover(): Promise<void> {
    const cluster = this.#cluster;
    say('\n3. The leader is killed while jobs run and more arrive.');
    // These jobs run from before the kill until after the takeover.
    const gate = cluster.gate('failover');
    await this.#submit(2, { type: 'hold', payload: gate.path });
    await eventually(() => cluster.witness.starts().length >= this.#submitted.length, { what: 'all jobs have begun' });
    await this.#submit(100, { type: 'slow', payload: '100' });
    say(`kill -9 of JobTracker ${this.#leader}. The owner of the group ${group} is ${(await cluster.owner()).name}.`);
    const killedAt = systemClock.monotonic();
    const takeOver = async (): Promise<void> => {
      await cluster.tracker(this.#leader).kill();
      await cluster.evenly();
      await cluster.allKnown();
      say(`All partitions have an owner again after ${((systemClock.monotonic() - killedAt) / 1_000).toFixed(1)} s.`);
    };
    const load = Array.from({ length: 50 }, async (_, index) => {
      await systemClock.sleep(index * 100);
      await this.#submit(2, { type: 'slow', payload: '100' });
    });
    await Promise.all([takeOver(), ...load]);
    await showElection((await cluster.owner()).admin);
    gate.open();
    await this.#untilDrained();
  }

  async outage(): Promise<void> {
    say('\n4. The other JobTracker stops too. The JobClient still accepts jobs, and keeps them on its disk.');
    for (const tracker of this.#cluster.liveTrackers) await tracker.process.stop();
    await this.#submit(20, { type: 'quick' });
    say(`The FailStore holds ${await this.#stored()} jobs.`);
  }

  async recovery(): Promise<void> {
    say('\n5. Both JobTrackers start again, and the JobClient sends what it has kept.');
    await Promise.all(this.#cluster.trackers.map((tracker) => tracker.start()));
    await this.#cluster.evenly();
    await this.#cluster.allKnown();
    await this.#untilDrained();
    await showElection((await this.#cluster.owner()).admin);
    say(`The FailStore holds ${await this.#stored()} jobs.`);
  }

  /** Throws unless each job ran once. */
  async verdict(): Promise<void> {
    say('\n6. The file that the runners wrote is compared with the submits, the store and the results.');
    const { witness } = this.#cluster;
    const runs = await this.#admin.instances({ node_group: group });
    const faults = checkRanOnce(this.#submitted, {
      started: witness.starts().map(({ task }) => task),
      ended: witness.ends().map(({ task }) => task),
      succeeded: runs.filter(({ state }) => state === 'INSTANCE_STATE_SUCCEEDED').map(({ job }) => job?.task_id ?? ''),
      reported: [...this.#reported],
    });
    if (faults.length > 0) throw new Error(faults.join(', '));
    say(`Each of the ${this.#submitted.length} jobs ran once, and its result arrived.`);
  }

  async close(): Promise<void> {
    this.#admin.close();
    await this.#client.close();
  }

  /** Submits copies of a job, and returns their ids. */
  async #submit(count: number, job: Partial<NewJob>): Promise<string[]> {
    const tasks = Array.from({ length: count }, (_, index) => `job-${this.#submitted.length + index}`);
    this.#submitted.push(...tasks);
    const common = { ...job, node_group: group, need_feedback: true, ext_params: { history: this.#cluster.history } };
    const answers = await this.#client.submitMany(tasks.map((task_id) => ({ ...common, task_id })));
    const refused = answers.find(({ outcome }) => !/_(ACCEPTED|STORED_LOCALLY)$/.test(outcome));
    if (refused !== undefined) throw new Error(`a job was not accepted: ${refused.outcome} ${refused.message}`);
    return answers.map(({ instance_id }) => instance_id);
  }

  async #untilQueued(queue: 'waiting' | 'executing' | 'feedback', count: number): Promise<void> {
    const isReached = async (): Promise<boolean> => (await this.#admin.queues()).some((each) => each[queue] === count);
    await eventually(isReached, { everyMs, what: `${count} in the queue ${queue}` });
  }

  async #untilDrained(): Promise<void> {
    await eventually(() => this.#reported.size >= this.#submitted.length, { what: 'all jobs report a success' });
    await eventually(async () => (await this.#stored()) === 0, { everyMs, what: 'the FailStore is empty' });
  }

  async #stored(): Promise<number> {
    return (JSON.parse(await this.#lts('failstore', 'list')) as { total: number }).total;
  }

  async #lts(...words: string[]): Promise<string> {
    const { code, out, err } = await lts([...words, '--target', this.#admin.address, '-o', 'json']);
    if (code !== 0) throw new Error(`lts ${words.join(' ')} ended with ${code}: ${out}${err}`);
    return out;
  }
}
