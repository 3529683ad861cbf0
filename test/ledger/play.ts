import type { Instance__Output } from '../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Application, Disturbance, Planned } from './application.ts';
import { Digests } from './digests.ts';
import { runnersOf } from './jobs.ts';
import { type Entry, Ledger } from './ledger.ts';
import { People } from './people.ts';
import { shortGroup, ShortJobs, shortSlots } from './short-jobs.ts';
import { retentionMs } from '../harness/played/played-tracker.ts';
import { type Host, minuteMs, type PlayedWorker, Stage } from '../harness/played/stage.ts';

const workerGroups = ['a', 'a', 'b'];
/** Index of the worker of the short jobs. */
const shortWorker = workerGroups.length;
/** Minutes without an entry in the ledger after which live runs count as stuck. */
const stuckMinutes = 45;
/** An effect takes as long as the default, after which a cancelled runner is given up. */
const stopWaitMs = 10 * minuteMs;

/** Plays an application until all its runs have ended, with or without its events, and returns its ledger. */
export async function play(application: Application, isDisturbed: boolean, postgresUrl?: string): Promise<Entry[]> {
  const stage = await Stage.start(postgresUrl);
  try {
    return await new Play(application, isDisturbed, stage).run();
  } finally {
    await stage.close();
  }
}

class Play {
  readonly #application: Application;
  readonly #isDisturbed: boolean;
  readonly #stage: Stage;
  readonly #ledger = new Ledger();
  readonly #people: People;
  readonly #digests: Digests;
  readonly #shortJobs: ShortJobs;
  readonly #workers = new Map<number, PlayedWorker>();

  constructor(application: Application, isDisturbed: boolean, stage: Stage) {
    [this.#application, this.#isDisturbed, this.#stage] = [application, isDisturbed, stage];
    this.#shortJobs = new ShortJobs(stage, this.#ledger);
    this.#people = new People(application, stage, this.#ledger);
    this.#digests = new Digests(application.messages ?? [], stage, this.#ledger);
  }

  async run(): Promise<Entry[]> {
    const [stage, { entries }, { jobs, events, actions }] = [this.#stage, this.#ledger, this.#application];
    await this.#do(this.#people.apply());
    await this.#startWorkers();
    await stage.advance(1_000);
    const lastPlanned = Math.max(
      ...[...jobs, ...events, ...actions, ...(this.#application.messages ?? [])].map(({ at }) => at),
    );
    for (
      let [minute, idle] = [0, 0];
      minute <= lastPlanned || (idle < stuckMinutes && (await this.#live()).length > 0);
      minute++
    ) {
      const before = entries.length;
      await this.#minute(minute);
      await stage.advance(minuteMs);
      await this.#digests.repair();
      idle = entries.length > before ? 0 : idle + 1;
    }
    for (const { job, state } of await this.#live()) this.#ledger.write('live', job?.task_id ?? '', state);
    return [...entries];
  }

  async #minute(minute: number): Promise<void> {
    const { jobs, events, actions } = this.#application;
    const isNow = ({ at }: { at: number }): boolean => at === minute;
    for (const job of jobs.filter(isNow)) if (!job.scheduled) await this.#do(this.#people.submit(job));
    await this.#do(this.#digests.send(minute));
    for (const event of events.filter(isNow)) if (this.#isDisturbed) await this.#disturb(event);
    if (minute % 3 === 2) await this.#stage.during(this.#people.answer());
    for (const { kind, job } of actions.filter(isNow)) {
      const root = jobs.find(({ name }) => name === job);
      if (root === undefined) continue;
      await this.#stage.settle();
      // Each action comes in the middle of a deployment.
      if (this.#isDisturbed) await this.#end('stop', [...this.#workers.keys()]);
      await this.#do(this.#people.act(kind, root));
      await this.#startWorkers();
    }
  }

  async #disturb({ kind, worker }: Planned<Disturbance>): Promise<void> {
    const stage = this.#stage;
    const affected = [...([[0], [0, 1], [2], [0, 1, 2]][worker] ?? []), shortWorker];
    if (this.#application.hasShortJobs) await this.#shortJobs.burst();
    const pause = (paused: boolean): Promise<unknown> =>
      worker === 0
        ? stage.client.limits.setKey({ node_group: 'a', limit_key: 'ordered', paused })
        : stage.client.limits.setGroup({
            node_group: workerGroups[worker] ?? 'a',
            ...(worker === 1 ? { types: { lines: { paused } } } : { paused }),
          });
    if (kind === 'stop' || kind === 'abort' || kind === 'kill') await this.#end(kind, affected);
    else if (kind === 'restart') await stage.restartTracker();
    else if (kind === 'resend' || kind === 'apply') await this.#do(this.#people[kind]());
    else if (kind === 'pause') {
      await this.#do(pause(true));
      await stage.advance(3 * minuteMs);
      await this.#do(pause(false));
    } else {
      await this.#end('stop', affected);
      await stage.advance(kind === 'gap' ? 5 * minuteMs : 2 * retentionMs);
      await stage.purge();
    }
    await this.#startWorkers();
  }

  async #end(how: 'stop' | 'abort' | 'kill', indexes: readonly number[]): Promise<void> {
    const ending = [...this.#workers].filter(([index]) => indexes.includes(index));
    for (const [index] of ending) this.#workers.delete(index);
    await Promise.all(ending.map(([, worker]) => this.#stage[how](worker)));
  }

  async #startWorkers(): Promise<void> {
    const { hasTypeLimits = false } = this.#application;
    for (const [index, group] of workerGroups.entries())
      if (!this.#workers.has(index))
        this.#workers.set(
          index,
          await this.#stage.startWorker(group, (host) => ({
            runners: runnersOf(
              this.#ledger,
              { ...host, hasTypeLimits, now: () => this.#stage.clock.now() },
              this.#digests.runner(host),
            ),
            stopWaitMs,
          })),
        );
    if (this.#application.hasShortJobs && !this.#workers.has(shortWorker)) {
      const optionsOf = (host: Host) => ({
        runners: { default: this.#shortJobs.runner(host) },
        workThreads: shortSlots,
      });
      this.#workers.set(shortWorker, await this.#stage.startWorker(shortGroup, optionsOf));
    }
    await this.#stage.settle();
  }

  async #do(call: Promise<unknown>): Promise<void> {
    await this.#stage.during(call);
    await this.#stage.settle();
  }

  async #live(): Promise<Instance__Output[]> {
    return (
      await this.#stage.during(this.#stage.client.list({ states: ['WAITING', 'READY', 'EXECUTING', 'CANCELLING'] }))
    ).instances;
  }
}
