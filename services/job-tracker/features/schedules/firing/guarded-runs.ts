import type { GuardedRun } from '../../../store/schedule-store.ts';
import { isManual, isGuarded, taskIdOf, type TaskKey } from '../../../store/task-key.ts';

/** A live run in the memory of the owner. */
export interface OwnedRun extends Pick<GuardedRun, 'id' | 'taskKey' | 'phase'> {
  /** Number of the arrival. Undefined while the run is being committed. */
  seq: number | undefined;
  task: GuardedTask;
}

/** The live runs of one schedule that limits its simultaneous runs. */
export interface GuardedTask {
  readonly partition: number;
  readonly nodeGroup: string;
  readonly taskId: string;
  /** Maximum number of simultaneous runs. After a takeover 1 until the next fire. */
  limit: number;
  /** Runs in the order of their creation. */
  runs: OwnedRun[];
  /** Whether runs from when the schedule had no limit were read from the store. */
  counted: boolean;
  /** Whether the store has more of these runs than memory. */
  more: boolean;
}

/** Key for the runs of one schedule. */
export function taskName(nodeGroup: string, taskId: string): string {
  return `${nodeGroup}\n${taskId}`;
}

/** Counts the runs that are not held: they are active or wait for their retry. */
export function countUnheld(task: GuardedTask): number {
  let count = 0;
  for (const { phase } of task.runs) if (phase !== 'held') count++;
  return count;
}

/** Whether a run for a scheduled time lives. Manual runs do not count. */
export function hasScheduledRun(task: GuardedTask | undefined): boolean {
  return task !== undefined && task.runs.some(({ taskKey }) => !isManual(taskKey));
}

/**
 * The live guarded runs of the owned partitions, by schedule. Runs from when a schedule had no limit are added when
 * they are counted (unguarded-runs.ts). Follows the load of a partition, fires, ends, cancels and retries, in the order of
 * their commits. A run that is being committed already counts.
 */
export class GuardedRuns {
  readonly #tasks = new Map<string, GuardedTask>();
  readonly #byId = new Map<string, OwnedRun>();
  readonly #ended: (task: GuardedTask) => void;

  /** @param ended called when a run of this task has ended or was not stored */
  constructor(ended: (task: GuardedTask) => void) {
    this.#ended = ended;
  }

  /** Replaces everything known about the partition. */
  load(partition: number, rows: readonly GuardedRun[]): void {
    this.drop(partition);
    for (const { seq, id, nodeGroup, taskKey, phase } of rows.toSorted((a, b) => a.seq - b.seq)) {
      this.#add(this.#task(partition, nodeGroup, taskIdOf(taskKey)), { id, taskKey, phase, seq });
    }
  }

  drop(partition: number): void {
    for (const [name, task] of this.#tasks) {
      if (task.partition !== partition) continue;
      this.#tasks.delete(name);
      for (const { id } of task.runs) this.#byId.delete(id);
    }
  }

  find(nodeGroup: string, taskId: string): GuardedTask | undefined {
    return this.#tasks.get(taskName(nodeGroup, taskId));
  }

  /** Whether this run lives or is being committed. */
  has(id: string): boolean {
    return this.#byId.has(id);
  }

  all(): Iterable<GuardedTask> {
    return this.#tasks.values();
  }

  /** Adds runs that are being committed. */
  begin(
    partition: number,
    nodeGroup: string,
    taskId: string,
    limit: number,
    runs: readonly { id: string; taskKey: TaskKey; held: boolean }[],
  ): void {
    const guarded = runs.filter(({ taskKey }) => isGuarded(taskKey));
    if (guarded.length === 0) return;
    const task = this.#task(partition, nodeGroup, taskId);
    task.limit = Math.max(1, limit);
    if (task.runs.length === 0) task.counted = true;
    for (const { id, taskKey, held } of guarded)
      this.#add(task, { id, taskKey, phase: held ? 'held' : 'active', seq: undefined });
  }

  /** Adds live runs from when the schedule had no limit. `more` means that the store has further ones. */
  count(partition: number, nodeGroup: string, taskId: string, rows: readonly GuardedRun[], more: boolean): void {
    const known = this.find(nodeGroup, taskId);
    if (known === undefined && rows.length === 0) return;
    const task = known ?? this.#task(partition, nodeGroup, taskId);
    for (const { id, taskKey, phase, seq } of rows)
      if (!this.#byId.has(id)) this.#add(task, { id, taskKey, phase, seq });
    task.counted = true;
    task.more = more;
  }

  /** Handles the replacement of a schedule, which may have had no limit meanwhile. */
  replaced(nodeGroup: string, taskId: string): void {
    const task = this.find(nodeGroup, taskId);
    if (task !== undefined) this.#recount(task);
  }

  /** Marks a run as stored. */
  made(id: string, seq: number): void {
    const run = this.#byId.get(id);
    if (run === undefined) return;
    run.seq = seq;
    // Others may have ended while the run was being committed.
    if (run.phase === 'held') this.#ended(run.task);
  }

  /** Removes a run that has reached a final state or was not stored. */
  ended(id: string): void {
    const run = this.#byId.get(id);
    if (run === undefined) return;
    const { task } = run;
    this.#byId.delete(id);
    task.runs = task.runs.filter((each) => each !== run);
    if (task.more && task.runs.every(({ taskKey }) => isGuarded(taskKey))) this.#recount(task);
    if (task.runs.length === 0) this.#tasks.delete(taskName(task.nodeGroup, task.taskId));
    this.#ended(task);
  }

  /** Marks a run as waiting for its retry, or as asleep. */
  waiting(id: string, sleeps = false): void {
    this.#setPhase(id, sleeps ? 'asleep' : 'waiting');
  }

  /** Marks a run as ready or on a worker. */
  active(id: string): void {
    this.#setPhase(id, 'active');
  }

  #recount(task: GuardedTask): void {
    task.counted = false;
    task.more = false;
  }

  #setPhase(id: string, phase: OwnedRun['phase']): void {
    const run = this.#byId.get(id);
    if (run !== undefined) run.phase = phase;
  }

  #task(partition: number, nodeGroup: string, taskId: string): GuardedTask {
    const name = taskName(nodeGroup, taskId);
    const known = this.#tasks.get(name);
    if (known !== undefined) return known;
    const task: GuardedTask = { partition, nodeGroup, taskId, limit: 1, runs: [], counted: false, more: false };
    this.#tasks.set(name, task);
    return task;
  }

  #add(task: GuardedTask, run: Omit<OwnedRun, 'task'>): void {
    const owned: OwnedRun = { ...run, task };
    task.runs.push(owned);
    this.#byId.set(run.id, owned);
  }
}
