import type { Notice } from '../../services/job-tracker/operations/alerts/channels/notice.ts';
import { listedProblems, type ShownProblem } from '../../services/job-tracker/operations/problems/overview.ts';
import { checkedEntry } from '../../shared/catalog/entries.ts';
import type { KindName } from '../../shared/catalog/kind.ts';
import { kindNamed } from '../../shared/catalog/kinds.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import type { RunPlan, SimJob } from './jobs.ts';
import { type Settings, settingsOf } from './settings.ts';
import type { SimTracker } from './sim-tracker.ts';
import { type TrackerSite, World } from './world.ts';

export const minute = 60_000;

/** A simulated cluster of three trackers without load, whose notices are recorded. */
export class AlertFixture {
  readonly world: World;
  /** The notices that have arrived. */
  readonly notices: Notice[] = [];
  /** The behaviour of the runs of each task, or of each type. Others succeed. */
  readonly plans = new Map<string, Partial<RunPlan>>();
  /** Called before a notice arrives. It throws to refuse it. */
  beforeNotice: (notice: Notice, tracker: SimTracker) => Promise<void> | void = () => undefined;

  private constructor(settings: Partial<Settings>) {
    const quiet = {
      partitions: 4,
      groups: 2,
      workersPerGroup: 1,
      loadUntilMs: 0,
      graceMs: 15_000,
      backlogLimit: 100_000,
    };
    const world = (this.world = new World({
      ...settingsOf(2),
      ...quiet,
      storeHasClock: true,
      fewRows: undefined,
      ...settings,
    }));
    world.sendNotice = async (_channel, notice, tracker) => {
      await this.beforeNotice(notice, tracker);
      this.notices.push(notice);
    };
  }

  static async start(settings: Partial<Settings> = {}): Promise<AlertFixture> {
    const fixture = new AlertFixture(settings);
    await fixture.pass(5_000);
    while (!fixture.#isSettled) await fixture.pass(500);
    return fixture;
  }

  /** Whether all trackers have joined, and each has loaded the partitions that the map gives it. */
  get #isSettled(): boolean {
    const trackers = this.world.runningTrackers;
    return trackers.every(({ process, parts: { view, groups } }) => {
      const { trackers: listed = [], owners = [] } = view.assignment ?? {};
      const assigned = owners.filter((nodeId) => nodeId === process.host);
      return listed.length === trackers.length && assigned.length === groups.partitions.size;
    });
  }

  /** Does what `lts alert setup ops` does. */
  async setUp(format = 'slack'): Promise<this> {
    await this.put('channel', 'ops', { format, url: 'http://127.0.0.1/' });
    await this.put('alert', 'all', { to: ['ops'] });
    await this.put('alert', 'failed', { on: ['FAILED'], to: ['ops'] });
    return this;
  }

  /** Returns the warnings. */
  async put(
    kind: KindName,
    name: string,
    given: Record<string, unknown>,
    tracker = this.ownerOf(0),
  ): Promise<string[]> {
    const value = { kind, [kind]: checkedEntry(kindNamed(kind), name, given) };
    return (
      (await this.answer(tracker.parts.catalogRequests.put({ name, value, dry_run: false }, undefined))).warnings ?? []
    );
  }

  /** Submits jobs to the owner of their group, which is group-1 by default. Their runs follow `plans`. */
  async submit(...jobs: Job[]): Promise<string[]> {
    const { world } = this;
    world.jobs.get = (id): SimJob | undefined => {
      const { taskId = '', type = '' } = world.db.tables.byId.get(id) ?? {};
      const given = this.plans.get(taskId) ?? this.plans.get(type);
      const plan = { durationMs: 10, outcome: 'SUCCESS', retryInMs: 0, stubborn: false, ...given };
      return { plans: Array(10).fill(plan), hasNoParts: true } as unknown as SimJob;
    };
    const whole = jobs.map((job) => {
      const id = world.newId();
      return { instance_id: id, task_id: id, node_group: 'group-1', ...job };
    });
    const { parts } = this.ownerOf(this.ownerOf(0).parts.groups.partitionOf(whole[0]?.node_group ?? ''));
    const results = await this.answer(parts.admission.submit(whole.map(encodeJob), false));
    const refused = results.find(({ outcome }) => outcome !== 'SUBMIT_OUTCOME_ACCEPTED');
    if (refused !== undefined) throw new Error(JSON.stringify(refused));
    return whole.map(({ instance_id: id }) => id);
  }

  /** Lets time pass until a call of a tracker has its answer. */
  async answer<T>(call: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = (): boolean => isSettled;
    void call.catch(() => undefined).then(() => (isSettled = true));
    while (!settled()) await this.pass(20);
    return call;
  }

  pass(ms: number): Promise<void> {
    return this.world.scheduler.runUntil(this.world.scheduler.now + ms);
  }

  siteOf(partition: number): TrackerSite {
    const site = this.world.trackers.find(({ nodeId }) => nodeId === this.world.db.tables.owners[partition]?.nodeId);
    if (site === undefined) throw new Error(`nobody owns partition ${partition}`);
    return site;
  }

  ownerOf(partition: number): SimTracker {
    return this.siteOf(partition).running as SimTracker;
  }

  /** Kills a tracker, and starts it again after a while. */
  kill(site: TrackerSite, backAfterMs = 15_000): void {
    site.running?.crash(false);
    site.running = undefined;
    this.world.scheduler.after(backAfterMs, 'a tracker starts again', () => this.world.startTracker(site));
  }

  /** The problems that a tracker lists. */
  problems(tracker = this.ownerOf(0)): ShownProblem[] {
    return listedProblems(tracker.parts.problems.overview().problems);
  }

  /** The headlines of the notices since the last call, one list for each notice. */
  told(): string[][] {
    return this.notices.splice(0).map(({ items }) => items.map(({ headline }) => headline));
  }
}
