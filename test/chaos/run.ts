import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Queue__Output } from '../../shared/grpc/generated/lts/v1/Queue.ts';
import { packageRoot } from '../../shared/package-root.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { readHistory, record } from '../checker/history.ts';
import { recordResent } from '../checker/record-resent.ts';
import { recordElection, recordStored } from '../harness/cluster/conclude.ts';
import type { Admin } from '../harness/cluster/admin.ts';
import { eventually } from '../kit/eventually.ts';
import { CommitOrder } from './commit-order.ts';
import { FaultRunner } from './fault-runner.ts';
import { hostMs } from './host-clock.ts';
import { inject } from './inject.ts';
import { checkKeys } from './keys.ts';
import { crashingWorker, planFaults } from './plan.ts';
import { makeReport, type Report } from './report.ts';
import { graceMs, partitions, sessionMs, type StoreKind, Topology, type TopologyOptions } from './topology.ts';
import { Usage } from './usage.ts';
import { WitnessTail } from './witness-tail.ts';

export interface RunOptions {
  minutes: number;
  seed: number;
  store: StoreKind;
  registry: TopologyOptions['registry'];
  /** Jobs a second. */
  rate: number;
  folder: string;
  say: (line: string) => void;
}

/**
 * Maximum time to recover after the last fault, which detects parts that hang. The report and the benchmark show how
 * fast work resumes.
 */
const recoverTimeoutMs = 60_000;
const pollMs = 100;
const checkMs = 5_000;
const restartAfterMs = 500;
const startTimeoutMs = 90_000;

const backlogOf = ({ waiting, ready, executing, feedback }: Queue__Output): number =>
  waiting + ready + executing + feedback;

/** One run: load, faults, quiet time, check of the guarantees. */
export class ChaosRun {
  readonly #options: RunOptions;
  readonly #topology: Topology;
  readonly #tail: WitnessTail;
  readonly #faults: FaultRunner;
  readonly #usage: Usage;
  readonly #commits: CommitOrder | undefined;
  readonly #died: string[] = [];
  #over = false;

  private constructor(options: RunOptions, topology: Topology) {
    this.#options = options;
    this.#topology = topology;
    this.#tail = new WitnessTail(topology.history, topology.groups);
    this.#faults = new FaultRunner(topology, this.#tail, options.folder);
    this.#usage = new Usage(topology.programs.values());
    this.#commits = topology.postgres && new CommitOrder(topology.postgres.url);
  }

  /** Runs it and gives the report. Rejects when the run itself could not be carried out. */
  static async run(options: RunOptions): Promise<Report> {
    const topology = await Topology.start(options);
    const run = new ChaosRun(options, topology);
    topology.onDied = (name, how) => run.#revive(name, how);
    try {
      return await run.#run();
    } finally {
      run.#over = true;
      await topology.stop();
    }
  }

  /** Restarts a process that has ended by itself, like an init system. */
  #revive(name: string, how: string): void {
    if (this.#over) return;
    if (name !== crashingWorker || !how.includes('SIGKILL')) this.#died.push(`${name}: ${how}`);
    this.#faults.write({ event: 'died', name, how });
    void systemClock
      .sleep(restartAfterMs)
      .then(() => (this.#over ? undefined : this.#topology.program(name).start()))
      .catch((error: unknown) => this.#faults.write({ event: 'not restarted', name, error: String(error) }));
  }

  async #run(): Promise<Report> {
    const { minutes, seed, say } = this.#options;
    await this.#commits?.start();
    void this.#watch();
    void this.#readCommits();
    await this.#allWork(startTimeoutMs);
    say('all groups work; the faults begin');
    const plan = planFaults({ seed, durationMs: minutes * 60_000, sessionMs, targets: this.#topology.targets });
    await this.#faults.run(plan);
    await this.#recover();
    await this.#loseStore();
    say(`the faults are over; quiet for ${sessionMs + graceMs} ms, then the load ends`);
    await systemClock.sleep(sessionMs + graceMs);
    for (const client of this.#topology.clients) client.signal('SIGUSR2');
    await this.#settle();
    const keyViolations = await this.#checkKeys();
    this.#usage.conclude(this.#topology.history);
    await this.#commits?.read();
    this.#commits?.conclude(this.#topology.history);
    const logs = join(this.#options.folder, 'logs');
    for (const name of readdirSync(logs).filter((file) => /^[abc]-\d+\.log$/.test(file)))
      recordResent(readFileSync(join(logs, name), 'utf8'), this.#topology.history);
    this.#over = true;
    const { violations, history } = await this.#check();
    return makeReport({
      options: this.#options,
      faults: this.#faults.happened,
      died: this.#died,
      notes: this.#topology.notes,
      peakMb: this.#usage.peakMb,
      violations: [...violations, ...keyViolations],
      history,
    });
  }

  /** Follows the witness and the processes until the run is over. */
  async #watch(): Promise<void> {
    let checkedAt = 0;
    for (; !this.#over; await systemClock.sleep(pollMs)) {
      this.#tail.poll();
      if (hostMs() - checkedAt < checkMs) continue;
      checkedAt = hostMs();
      this.#usage.check();
    }
  }

  /** Reads the log of commits, so that PostgreSQL can delete it. */
  async #readCommits(): Promise<void> {
    for (; !this.#over && this.#commits !== undefined; await systemClock.sleep(checkMs))
      await this.#commits.read().catch(() => undefined);
  }

  /** Resolves with the time it took until every group had begun a run. */
  async #allWork(timeoutMs: number): Promise<number> {
    const from = hostMs();
    let at = 0;
    this.#tail.whenAllWork(from, (when) => (at = when));
    await eventually(() => at > 0, { timeoutMs, everyMs: pollMs, what: 'every group works' }).catch(() =>
      this.#options.say(`no run began in ${this.#tail.idle.join(', ')}`),
    );
    return (at > 0 ? at : hostMs()) - from;
  }

  async #recover(): Promise<void> {
    const working = (): boolean => [...this.#topology.programs.values()].every((program) => program.atWork);
    await eventually(working, { everyMs: pollMs, what: 'all processes work' });
    const afterMs = Math.round(await this.#allWork(2 * recoverTimeoutMs));
    record(this.#topology.history, 'recovered', { kind: 'recovered', afterMs, limitMs: recoverTimeoutMs });
  }

  /** Cuts one owner off from the store until all groups work without it. No other fault may hinder that, so it comes last. */
  async #loseStore(): Promise<void> {
    const { admins, history, postgres } = this.#topology;
    if (postgres === undefined) return;
    const owners = await eventually(() => this.#owners(), { everyMs: 500, what: 'all partitions are owned' });
    const [name] = [...admins].find(([, admin]) => admin === owners[this.#options.seed % owners.length]) ?? [];
    const heal = await inject(this.#topology, { kind: 'cut', target: `${name}→postgres`, detail: 0 });
    // Tasks that it has already sent prove nothing.
    await systemClock.sleep(sessionMs);
    const afterMs = sessionMs + Math.round(await this.#allWork(recoverTimeoutMs));
    record(history, 'recovered', { kind: 'recovered', afterMs, limitMs: recoverTimeoutMs });
    this.#options.say(`${name} alone lost the store; waited ${afterMs} ms for all groups to work without it`);
    await heal();
  }

  /** Waits until all jobs have ended, then records the state of the store and the registry. */
  async #settle(): Promise<void> {
    const { history, registry } = this.#topology;
    await this.#drain();
    const [admin] = await this.#owners();
    if (admin !== undefined)
      await recordStored(history, admin, ({ state, attempt }) => state !== 'INSTANCE_STATE_SUCCEEDED' || attempt !== 1);
    await recordElection(history, registry, this.#topology.trackers.filter((tracker) => tracker.alive).length);
  }

  /** Waits until the backlog is gone or stops shrinking, so that a stall fails the run and a slow machine does not. */
  async #drain(): Promise<void> {
    let left = '';
    let least = Infinity;
    let unsent = Infinity;
    const hasShrunk = async (): Promise<boolean> => {
      const queues = (await Promise.all((await this.#owners()).map((admin) => admin.queues()))).flat();
      const busy = queues.filter((queue) => backlogOf(queue) > 0);
      left = busy
        .map(
          ({ node_group: name, waiting, ready, executing, feedback }) =>
            `${name} ${waiting}+${ready}+${executing}+${feedback}`,
        )
        .join(', ');
      const backlog = busy.length > 0 ? busy.reduce((sum, queue) => sum + backlogOf(queue), 0) : await this.#unknown();
      if (backlog >= least) return false;
      least = backlog;
      return true;
    };
    try {
      while (least > 0)
        await eventually(hasShrunk, { everyMs: 1_000, what: 'the backlog shrinks' }).catch(async (error: unknown) => {
          // FailStores may fill the queues faster than the workers empty them.
          const now = await this.#unknown();
          if (now >= unsent) throw error;
          [unsent, least] = [now, Infinity];
        });
    } catch (error) {
      this.#options.say(`the queues do not get empty (waiting + ready + executing + owed): ${left}; ${String(error)}`);
    }
  }

  async #checkKeys(): Promise<string[]> {
    const [admin] = await this.#owners();
    if (admin === undefined) throw new Error('no tracker owns a partition');
    const { violations, summary } = await checkKeys(admin, this.#topology.groups);
    this.#options.say(summary);
    return violations;
  }

  /** Trackers that own partitions. Only these answer. */
  async #owners(): Promise<Admin[]> {
    const admins = [...this.#topology.admins.values()];
    const owned = await Promise.all(admins.map(async (admin) => (await admin.cluster()).owned.length));
    if (owned.reduce((sum, count) => sum + count, 0) !== partitions)
      throw new Error(`the trackers own ${owned.join(' + ')} partitions`);
    return admins.filter((_, i) => (owned[i] ?? 0) > 0);
  }

  /** Number of jobs that a JobClient has stored on its disk and that have not reached a tracker yet. */
  async #unknown(): Promise<number> {
    const local = new Set(
      readHistory(this.#topology.history).flatMap((event) =>
        event.kind === 'acked' && event.local === true ? [event.id] : [],
      ),
    );
    for (const { instance_id: id } of (await (await this.#owners())[0]?.instances()) ?? []) local.delete(id);
    return local.size;
  }

  async #check(): Promise<{ violations: string[]; history: string }> {
    const { history } = this.#topology;
    const checker = join(packageRoot, 'dist/test/checker/main.js');
    const { stdout } = await promisify(execFile)(process.execPath, ['--max-old-space-size=8192', checker, history], {
      maxBuffer: 1024 ** 3,
    }).catch((error: { stdout: string; code: number }) => {
      if (error.code !== 1) throw error;
      return error;
    });
    return { violations: stdout.split('\n').filter((line) => line.startsWith('promise ')), history };
  }
}
