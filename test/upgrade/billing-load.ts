import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { expect } from 'vitest';
import type * as Library from '../../services/job-client/index.ts';
import { packageRoot } from '../../shared/package-root.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { Program } from '../harness/libraries/programs.ts';
import { eventually } from '../kit/eventually.ts';
import { systemPart } from '../kit/system-parts.ts';
import type { Release } from './release.ts';
import { Node, type RollingCluster } from './rolling-cluster.ts';

const group = 'billing';
export const billingGroups: readonly string[] = [group, 'python'];

const isApproved = (customer: number): boolean => customer % 3 !== 0;
const libraryOf = ({ root }: Release, service: string): string =>
  pathToFileURL(join(root, 'dist/services', service, 'index.js')).href;

function jobsOf(customer: number): Library.JobInput[] {
  const job = (type: string): Library.JobInput => ({
    task_id: `${type}-${customer}`,
    node_group: group,
    type,
    payload: `${type} ${customer}`,
  });
  const transfer = (kind: string): { node_group: string; type: string; payload: string } => ({
    node_group: 'python',
    type: 'transfer',
    payload: JSON.stringify({ name: `${kind} ${customer}` }),
  });
  const steps = [
    { name: 'check', job: { type: 'record', payload: `payout ${customer} checked` } },
    { name: 'ok', after: ['check'], job: { wait: { approval: true } } },
    { name: 'pay', after: ['ok'], job: transfer('payout') },
  ];
  return [
    { ...job('slow'), limit_key: 'account' },
    job('dunning'),
    { ...job('transfer'), ...transfer('transfer') },
    { task_id: `payout-${customer}`, node_group: group, workflow: { steps } },
  ];
}

/** Requires each effect once and in its order, after all runs have ended. */
async function expectEffects(file: string, customers: readonly number[], client: Library.JobClient): Promise<void> {
  const lines = readFileSync(file, 'utf8').split('\n');
  const after = (prefix: string): string[] =>
    lines.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length));
  expect.soft(after('slow ')).toEqual(customers.flatMap((each) => [`${each} begins`, `${each} ends`]));
  for (const customer of customers) {
    const [dunning, transfer, payout] = ['dunning', 'transfer', 'payout'].map((kind) => after(`${kind} ${customer} `));
    const { state } = await client.get({ task_id: `payout-${customer}`, node_group: group });
    expect.soft({ customer, dunning, transfer, payout, state }).toEqual({
      customer,
      dunning: ['billed', 'reminded', `receipt-${customer}`],
      transfer: ['debited', 'credited'],
      payout: isApproved(customer) ? ['checked', 'debited', 'credited'] : ['checked'],
      state: isApproved(customer) ? 'INSTANCE_STATE_SUCCEEDED' : 'INSTANCE_STATE_FAILED',
    });
  }
  process.stdout.write(`${customers.length} customers, ${lines.length - 1} effects\n`);
}

/** Load in which each customer has a job in an ordered key, a sleeper, an approval and jobs in Python. */
export class BillingLoad {
  readonly #cluster: RollingCluster;
  readonly #client: Library.JobClient;
  readonly #file: string;
  readonly #workers: Node[];
  readonly #pythons: Program[] = [];
  readonly #customers: number[] = [];
  readonly #undecided: number[] = [];
  #submitting: Promise<void> | undefined;
  #isStopped = false;

  private constructor(cluster: RollingCluster, client: Library.JobClient) {
    [this.#cluster, this.#client, this.#file] = [cluster, client, join(cluster.folder, 'billing.txt')];
    writeFileSync(this.#file, '');
    const runners = fileURLToPath(new URL('state-runners.js', import.meta.url));
    const trackers = cluster.trackers.map(({ address }) => address).join();
    const args = ['task-tracker', '--group', group, '--runners', runners, '--trackers', trackers];
    this.#workers = ['billing-1', 'billing-2'].map(
      (name) =>
        new Node(name, '', [
          ...args,
          '--node-id',
          name,
          '--data-dir',
          join(cluster.folder, name),
          '--access',
          cluster.access('worker'),
        ]),
    );
  }

  static async start(cluster: RollingCluster, release: Release): Promise<BillingLoad> {
    const { JobClient } = (await import(libraryOf(release, 'job-client'))) as typeof Library;
    const trackers = cluster.trackers.map(({ address }) => address);
    const load = new BillingLoad(
      cluster,
      new JobClient({ trackers, access: cluster.access('admin'), submitTimeout: 60_000 }),
    );
    await release.json('key', 'limit', group, 'account', '--in-order', ...cluster.asAdmin(cluster.gateways[0]));
    for (const index of load.#workers.keys()) await load.#startWorkers(release, index);
    load.#submitting = load.#submitAll();
    return load;
  }

  /** Decides about every second waiting customer. The oldest one waits through the whole upgrade. */
  async decideSome(): Promise<void> {
    for (const [index, customer] of this.#undecided.splice(0).entries())
      if (index % 2 === 1) await this.#decide(customer);
      else this.#undecided.splice(index / 2, 0, customer);
  }

  async upgradeWorkers(release: Release, afterEach: () => Promise<void>): Promise<void> {
    for (const [index, worker] of this.#workers.entries()) {
      this.#pythons[index]?.child.kill('SIGTERM');
      assert.equal(await worker.stop(), 0);
      await this.#pythons[index]?.result();
      await this.#startWorkers(release, index);
      await afterEach();
    }
  }

  async end(): Promise<void> {
    this.#isStopped = true;
    await this.#submitting;
    for (const customer of this.#undecided.splice(0)) await this.#decide(customer);
  }

  async expectEffects(): Promise<void> {
    await expectEffects(this.#file, this.#customers, this.#client);
  }

  async close(): Promise<void> {
    this.#isStopped = true;
    await Promise.allSettled([this.#submitting, this.#client.close(), ...this.#workers.map((worker) => worker.kill())]);
  }

  async #startWorkers(release: Release, index: number): Promise<void> {
    const env = { UPGRADE_EFFECTS: this.#file, UPGRADE_LIBRARY: libraryOf(release, 'task-tracker') };
    await this.#workers[index]?.start(release.withEnv(env));
    const url = `https://${this.#cluster.consoles[0]?.address}`;
    const args = [
      '-S',
      '-B',
      join(packageRoot, 'test/upgrade/transfers.py'),
      url,
      this.#cluster.access('worker'),
      this.#file,
    ];
    this.#pythons[index] = new Program(systemPart('python'), args, {
      PYTHONPATH: join(release.root, 'clients/python'),
    });
  }

  async #submitAll(): Promise<void> {
    for (let customer = 1; !this.#isStopped; customer++) {
      await Promise.all(jobsOf(customer).map((job) => this.#client.submit(job)));
      this.#customers.push(customer);
      this.#undecided.push(customer);
      await systemClock.sleep(1_000);
    }
  }

  async #decide(customer: number): Promise<void> {
    const payout = { task_id: `payout-${customer}`, node_group: group };
    const decision = isApproved(customer) ? 'approve' : 'reject';
    const dunning = { task_id: `dunning-${customer}`, node_group: group };
    // A call without an answer is repeated, unless it has ended the run.
    await eventually(
      async () =>
        (await this.#client.get(dunning)).ended_at > 0 || this.#client.signal(dunning, 'paid', `receipt-${customer}`),
    );
    await eventually(
      async () =>
        (await this.#client.get(payout)).ended_at > 0 ||
        this.#client.workflows[decision](payout, { step: 'ok' }).then(() => true),
      {
        everyMs: 250,
        what: `${payout.task_id} asks for its approval`,
      },
    );
  }
}
