import type { LimitChange } from '../../services/job-tracker/store/group-limits.ts';
import { allKeys, type KeyLimitChange } from '../../services/job-tracker/store/key-store.ts';
import { hasLimits } from './store/keys.ts';
import { runNow } from '../../services/job-tracker/operations/status/run-now.ts';
import { signalJob } from '../../services/job-tracker/features/waiting/run-state.ts';
import { simKeys } from './key-checks.ts';
import type { Random } from './random.ts';
import type { SimTracker } from './sim-tracker.ts';
import type { World } from './world.ts';

const values = { backlog: [5, 50, 200], maxRunning: [1, 2, 4], startsPerSecond: [0.5, 2, 20] };
const noneOfKeys: KeyLimitChange = { maxRunning: null, startsPerSecond: null, inOrder: null, isPaused: null };
const none: LimitChange = { backlog: null, maxRunning: null, startsPerSecond: null, isPaused: false, keys: noneOfKeys };
const againMs = 1_000;
/** Time after the last request in which it may still take effect, and must then be undone, too. */
const lateMs = 10_000;

/** Operators who change the cluster while it works: they set limits, hurry runs, send signals and drain trackers. */
export class Operators {
  readonly #world: World;
  readonly #random: Random;
  readonly #endsAt: number;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.fork();
    this.#endsAt = world.settings.heals ? world.settings.faultsUntilMs : Number.POSITIVE_INFINITY;
    this.#next();
  }

  /** Drains a tracker or ends its drain. Repeats the request until it is answered. */
  drain(nodeId: string, on: boolean): void {
    const done = (): boolean => this.#drained.includes(nodeId) === on;
    const ask = (): void => {
      if (done()) return;
      this.#ask(`${on ? 'drain' : 'undrain'} ${nodeId}`, ({ parts }) =>
        on ? parts.drain.drain(nodeId) : parts.drain.undrain(nodeId),
      );
      this.#world.scheduler.after(againMs, 'operator asks again', ask);
    };
    ask();
  }

  #next(): void {
    const { scheduler, settings } = this.#world;
    const inMs = this.#random.between(0, 2 * settings.operateEveryMs);
    if (scheduler.now + inMs >= this.#endsAt) {
      scheduler.at(this.#endsAt, 'operators undo what they did', () => this.#undo());
      return;
    }
    scheduler.after(inMs, 'operator', () => {
      this.#random.pick([() => this.#limits(), () => this.#limits(), () => this.#drains(), () => this.#undrains()])();
      this.#keys();
      this.#signals();
      this.#next();
    });
  }

  #limits(): void {
    const change: LimitChange = {};
    for (const name of ['backlog', 'maxRunning', 'startsPerSecond'] as const)
      if (this.#random.chance(0.6)) change[name] = this.#random.chance(0.3) ? null : this.#random.pick(values[name]);
    if (this.#random.chance(0.2)) change.isPaused = this.#random.chance(0.3);
    this.#limit(this.#random.pick(this.#world.groups), change);
  }

  /** Sets limits for all keys of a group or for one, and sometimes hurries a run. */
  #keys(): void {
    const random = this.#random;
    const nodeGroup = random.pick(this.#world.groups);
    const change: KeyLimitChange = {
      maxRunning: random.pick([null, 1, 2]),
      startsPerSecond: random.pick([null, null, 0.5, 3]),
      inOrder: random.chance(0.4) || null,
    };
    if (random.chance(0.6)) this.#limit(nodeGroup, { keys: change });
    else this.#limitKey(nodeGroup, random.pick(simKeys), { ...change, isPaused: random.chance(0.2) || null });
    const queued = this.#world.db.tables.in('WAITING', 'READY');
    if (queued.length === 0 || random.chance(0.5)) return;
    const run = random.pick(queued);
    for (const tracker of this.#world.runningTrackers)
      this.#askOne(tracker, `run ${run.id} now`, ({ parts }) =>
        runNow(parts, { instance_id: run.id, node_group: run.nodeGroup }, undefined),
      );
  }

  /** Sends a signal to the first runs that sleep or are on a worker. */
  #signals(): void {
    const live = this.#world.db.tables.in('WAITING', 'EXECUTING');
    for (const { id, nodeGroup } of live.filter(({ attempts }) => attempts > 0).slice(0, 3))
      for (const tracker of this.#world.runningTrackers)
        this.#askOne(tracker, `signal to ${id}`, ({ parts }) =>
          signalJob(parts, { instance_id: id, task_id: '', node_group: nodeGroup, name: 'go', value: '' }),
        );
  }

  #limitKey(nodeGroup: string, key: string, change: KeyLimitChange): void {
    for (const tracker of this.#world.runningTrackers)
      this.#askOne(tracker, `limits of ${key} in ${nodeGroup} ${JSON.stringify(change)}`, ({ parts }) =>
        parts.limits.setKey(nodeGroup, key, change),
      );
  }

  /** Sends the request to all trackers. Only the owner accepts it. */
  #limit(nodeGroup: string, change: LimitChange): void {
    for (const tracker of this.#world.runningTrackers)
      this.#askOne(tracker, `limits of ${nodeGroup} ${JSON.stringify(change)}`, ({ parts }) =>
        parts.limits.set(nodeGroup, change),
      );
  }

  /** Drains trackers, sometimes several at the same moment through different trackers. */
  #drains(): void {
    for (const { nodeId } of this.#world.trackers)
      if (this.#random.chance(0.5)) this.#ask(`drain ${nodeId}`, ({ parts }) => parts.drain.drain(nodeId));
  }

  #undrains(): void {
    for (const { nodeId } of this.#world.trackers)
      if (this.#random.chance(0.7)) this.#ask(`undrain ${nodeId}`, ({ parts }) => parts.drain.undrain(nodeId));
  }

  #undo(): void {
    const isQuiet = this.#world.scheduler.now > this.#endsAt + lateMs;
    const keys = [...this.#world.db.tables.keys.values()].filter(({ limits }) => hasLimits(limits));
    if (isQuiet && this.#drained.length + this.#limited.length + keys.length === 0) return;
    for (const nodeId of this.#drained) this.#ask(`undrain ${nodeId}`, ({ parts }) => parts.drain.undrain(nodeId));
    for (const nodeGroup of this.#limited) this.#limit(nodeGroup, none);
    for (const { nodeGroup, key } of keys)
      if (key === allKeys) this.#limit(nodeGroup, none);
      else this.#limitKey(nodeGroup, key, noneOfKeys);
    this.#world.scheduler.after(againMs, 'operators undo what they did', () => this.#undo());
  }

  get #drained(): string[] {
    return this.#world.drainedTrackers();
  }

  get #limited(): string[] {
    return [...this.#world.db.tables.groups].filter(([, { limits }]) => limits !== undefined).map(([name]) => name);
  }

  #ask(what: string, call: (tracker: SimTracker) => Promise<unknown>): void {
    const running = this.#world.runningTrackers;
    if (running.length > 0) this.#askOne(this.#random.pick(running), what, call);
  }

  #askOne(tracker: SimTracker, what: string, call: (tracker: SimTracker) => Promise<unknown>): void {
    const { process } = tracker;
    const { scheduler } = this.#world;
    scheduler.after(
      this.#random.tail(5, 500),
      `operator ${what}`,
      () => {
        // A refused request may throw or reject.
        void Promise.resolve()
          .then(() => call(tracker))
          .then(
            (answer) => this.#world.trace(`${process.name} answers ${what}: ${JSON.stringify(answer)}`),
            (error: unknown) => this.#world.trace(`${process.name} answers ${what}: ${String(error)}`),
          );
      },
      process,
    );
  }
}
