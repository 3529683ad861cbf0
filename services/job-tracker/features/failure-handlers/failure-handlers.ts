/**
 * Starts one job for each run that ends FAILED or LOST in a group with a failure handler in the catalog.
 *
 * A pass reads the ends since the group's watermark, admits a job for each under an id that is derived from the run, and
 * then moves the watermark, fenced. After a crash in between, the next owner finds these ids taken. A refusal, such as for
 * a full backlog, holds the watermark of that group only. A pass that finds nothing moves it in memory.
 */
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import type { FailureHandler__Output } from '../../../../shared/grpc/generated/lts/v1/FailureHandler.ts';
import { LogThrottle } from '../../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { CommitPipeline } from '../../core/queue/commit-pipeline.ts';
import type { OwnedGroups, OwnedPartition } from '../../core/queue/owned-groups.ts';
import { failedStates } from '../../core/reads/failure-cause.ts';
import { runPages } from '../../store/find-runs.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import type { Catalog, DocumentKind, Entry } from '../../store/catalog/catalog.ts';
import type { AnnouncedHandlers } from './announced-handlers.ts';
import { admitHandler, type HandlerJobDeps } from './handler-job.ts';

export interface FailureHandlerDeps extends HandlerJobDeps {
  store: HandlerJobDeps['store'] & WithStatus<'listInstances'>;
  announcedHandlers: Pick<AnnouncedHandlers, 'pass' | 'held'>;
  catalog: Catalog;
  groups: Pick<OwnedGroups, 'partitions' | 'partitionOf'>;
  pipeline: Pick<CommitPipeline, 'barrier'>;
  clock: Clock;
  log: Logger;
}

interface Watermark {
  /** All earlier failures of the group have their handlers. */
  readUntil: number;
  /** Each type with the time from which it has had a handler. A change of the entry keeps it. */
  since: [type: string, at: number][];
}

/** By group. */
const watermarks: DocumentKind<Watermark> = 'handler-watermark';

/** The handlers of a group, by type. */
type Handlers = Map<string, Entry<FailureHandler__Output>>;

/** The memory of one group under one ownership. */
interface Progress {
  owned: OwnedPartition;
  readUntil: number;
  /** Ends of the runs after the watermark that need nothing more, by id. */
  done: Map<string, number>;
  /** Start of the last pass that has handled all earlier failures. */
  handledUntil?: number;
  /** The reason why the watermark is held. */
  refusal?: string | undefined;
}

/** Distance of the watermark from the present, which covers the differences between the trackers' clocks. */
const lagMs = 2_000;
/** Maximum age of a stored watermark, which bounds what a new owner reads again. */
const maxUnsavedMs = 3_600_000;
/** Number of runs whose jobs are in memory at the same time. */
const pageSize = 50;

/** Returns the handlers by group and type. Of two entries for one type, the first by name counts. */
export function handlersByGroup(catalog: Catalog): Map<string, Handlers> {
  const groups = new Map<string, Handlers>();
  for (const entry of [...catalog.entries('handler').values()].toSorted((a, b) => (a.name < b.name ? 1 : -1))) {
    const { node_group: group, type } = entry.value;
    groups.set(group, (groups.get(group) ?? (new Map() as Handlers)).set(type, entry));
  }
  return groups;
}

/**
 * Stores the time from which the entry has handled its type, unless a pass has done so. Call this before the entry changes,
 * which replaces that time in its row.
 */
export async function keepHandlerStart(catalog: Catalog, entry: Entry<unknown>): Promise<void> {
  const { node_group: group, type } = entry.value as FailureHandler__Output;
  const stored = await catalog.find(watermarks, group);
  const { readUntil = 0, since = [] } = stored?.value ?? {};
  if (since.some(([known]) => known === type)) return;
  const value: Watermark = { readUntil, since: [...since, [type, entry.changedAt]] };
  if (!(await catalog.put(watermarks, group, value, stored))) await keepHandlerStart(catalog, entry);
}

export class FailureHandlers {
  readonly #deps: FailureHandlerDeps;
  readonly #throttle: LogThrottle;
  readonly #progress = new Map<string, Progress>();
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<number> | undefined;
  /** Whether the last pass has ended with an error. */
  #hasFailed = false;

  constructor(deps: FailureHandlerDeps) {
    this.#deps = deps;
    this.#throttle = new LogThrottle(deps.clock);
  }

  /**
   * Handles the failures and cancels that were stored before the call, also by announced handlers, and resolves with the
   * number of jobs that it has admitted. Reads nothing if this tracker knows no handler. Never rejects.
   */
  async pass(): Promise<number> {
    const [declared, announced] = await Promise.all([this.#passDeclared(), this.#deps.announcedHandlers.pass()]);
    return declared + announced;
  }

  #passDeclared(): Promise<number> {
    const { catalog } = this.#deps;
    if (catalog.entries('handler').size + catalog.documents(watermarks).size + this.#progress.size === 0)
      return Promise.resolve(0);
    return (this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      return (this.#running = this.#pass().then(
        (admitted) => {
          this.#hasFailed = false;
          return admitted;
        },
        (error: unknown) => {
          this.#hasFailed = true;
          this.#logFailure(error);
          return 0;
        },
      ));
    }));
  }

  /** Returns the groups whose failures wait for their handlers, with the reason. */
  held(): { nodeGroup: string; refusal: string }[] {
    const all = [...this.#progress].flatMap(([nodeGroup, { refusal }]) => (refusal ? [{ nodeGroup, refusal }] : []));
    const byGroup = new Map([...this.#deps.announcedHandlers.held(), ...all].map((each) => [each.nodeGroup, each]));
    return [...byGroup.values()];
  }

  /** Returns the time up to which no failure of a group waits for its handler. */
  handledUntil(nodeGroup: string): number {
    if (!handlersByGroup(this.#deps.catalog).has(nodeGroup)) return Infinity;
    const { handledUntil = 0, refusal } = this.#progress.get(nodeGroup) ?? {};
    // A run may have failed after the last complete pass, but within its millisecond.
    return this.#hasFailed || refusal !== undefined ? handledUntil - 1 : handledUntil;
  }

  async #pass(): Promise<number> {
    const { catalog, groups, pipeline, clock } = this.#deps;
    const [startedAt, partitions] = [clock.now(), new Map(groups.partitions)];
    await catalog.refresh();
    // An end gets its time before its commit.
    await pipeline.barrier();
    const all = handlersByGroup(catalog);
    let admitted = 0;
    for (const group of new Set([...all.keys(), ...catalog.documents(watermarks).keys(), ...this.#progress.keys()])) {
      const [owned, handlers] = [partitions.get(groups.partitionOf(group)), all.get(group)];
      if (!handlers || this.#progress.get(group)?.owned !== owned) this.#progress.delete(group);
      if (owned === undefined || owned.leaving) continue;
      const stored = catalog.documents(watermarks).get(group);
      if (handlers) admitted += await this.#passGroup(group, handlers, owned, startedAt);
      else if (stored) await catalog.delete(stored);
    }
    return admitted;
  }

  async #passGroup(group: string, handlers: Handlers, owned: OwnedPartition, startedAt: number): Promise<number> {
    const { catalog, store } = this.#deps;
    const stored = catalog.documents(watermarks).get(group);
    const known = new Map(stored?.value.since);
    // Times in the future are left by a clock that was set back.
    const since = new Map(
      [...handlers].map(([type, entry]) => [type, Math.min(known.get(type) ?? entry.changedAt, startedAt)]),
    );
    const progress = this.#progress.getOrInsertComputed(group, () => ({
      owned,
      readUntil: stored?.value.readUntil ?? 0,
      done: new Map(),
    }));
    const from = Math.min(Math.max(progress.readUntil, Math.min(...since.values())), startedAt);
    let admitted = 0;
    const handle = async (run: InstanceRow): Promise<void> => {
      // An announced handler goes before one for all types.
      const types = run.handlers?.onFailure ? [run.type] : [run.type, '*'];
      const type = types.find((each) => (since.get(each) ?? Infinity) <= run.endedAt);
      const handler = handlers.get(type ?? '')?.value;
      // A handler could undo the same work a second time.
      if (!handler || run.endCause === 'END_CAUSE_UNDONE' || run.skipsHandlers || progress.done.has(run.id)) return;
      if (await admitHandler(this.#deps, run, handler, (error) => this.#logFailure(error))) admitted++;
      progress.done.set(run.id, run.endedAt);
    };
    let readUntil = Math.max(from, startedAt - lagMs);
    try {
      for await (const runs of runPages(store, { nodeGroup: group, states: failedStates, from, until: startedAt + 1 }))
        for (let at = 0; at < runs.length; at += pageSize) {
          const results = await Promise.allSettled(runs.slice(at, at + pageSize).map(handle));
          for (const result of results) if (result.status === 'rejected') throw result.reason;
        }
      [progress.refusal, progress.handledUntil] = [undefined, startedAt];
    } catch (error) {
      [progress.refusal, readUntil] = [messageOf(error), from];
    }
    const value = { readUntil, since: [...since] };
    const isSaved =
      stored !== undefined &&
      JSON.stringify(value.since) === JSON.stringify(stored.value.since) &&
      progress.done.size === 0 &&
      readUntil >= stored.value.readUntil &&
      readUntil - stored.value.readUntil < maxUnsavedMs;
    if (!isSaved && !(await catalog.put(watermarks, group, value, stored, owned))) return admitted;
    progress.readUntil = readUntil;
    for (const [id, endedAt] of progress.done) if (endedAt < readUntil) progress.done.delete(id);
    return admitted;
  }

  #logFailure(error: unknown): void {
    if (this.#throttle.shouldLog(messageOf(error)))
      this.#deps.log.warn('store.failed', { operation: 'failure handlers', error });
  }
}
