import type { RunState__Output } from '../../../shared/grpc/generated/lts/v1/RunState.ts';
import { hasReplayMark, withoutMarkLines } from '../../../shared/workflow/replay-mark.ts';
import { hookMarkIn } from '../../../shared/shards/hook-mark.ts';
import type { RawTask } from './work-session.ts';
import type { TaskFacts } from '../run/run.ts';

/** Separator between the ids of a batch. No id may contain it. */
export const idSeparator = '\n';

/*
 * Tasks on their way from the stream thread to the main thread. They are packed, because copying one object or even one
 * array entry per task between threads costs more than all else that happens to a task on its way.
 */

/** Tasks to run now. */
export interface TaskBatch {
  count: number;
  /** Instance ids, separated by idSeparator. */
  ids: string;
  /**
   * Numbers of each task: handle, attempt, scheduled time, fencing token, retry times, whether it has parts, and the
   * end of its job in `jobs`.
   */
  numbers: Float64Array;
  /** The concatenated bytes of the jobs. */
  jobs: Uint8Array;
  /** Checkpoints and signals by handle. Missing if no task has any. */
  states?: Map<number, RunState__Output>;
  /** Kept endings by handle. Missing if no task has one. */
  keptEndings?: Map<number, string>;
  /** Handles of the tasks with a withheld checkpoint. Missing if there is none. */
  withheld?: Set<number>;
  /** Handles of the tasks with `has_next_reader`. Missing if there is none. */
  withNextReader?: Set<number>;
}

const numbersPerRow = 7;

/** Collects the accepted tasks of one frame. */
export class TaskBatchWriter {
  readonly #tasks: RawTask[] = [];
  readonly #handles: number[] = [];
  /** The last task that was sent ahead, with the time in which it must begin. */
  lastAhead: { handle: number; withinMs: number } | undefined;
  #jobBytes = 0;
  #states: TaskBatch['states'];
  #keptEndings: TaskBatch['keptEndings'];
  #withheld: TaskBatch['withheld'];
  #withNextReader: TaskBatch['withNextReader'];

  get count(): number {
    return this.#tasks.length;
  }

  add(handle: number, task: RawTask): void {
    this.#tasks.push(task);
    this.#handles.push(handle);
    this.#jobBytes += task.job.length;
    if (task.begin_within > 0) this.lastAhead = { handle, withinMs: task.begin_within };
    if (task.run_state) (this.#states ??= new Map()).set(handle, task.run_state);
    if (task.kept_ending) (this.#keptEndings ??= new Map()).set(handle, task.kept_ending);
    if (task.withheld_checkpoint) (this.#withheld ??= new Set()).add(handle);
    if (task.has_next_reader) (this.#withNextReader ??= new Set()).add(handle);
  }

  /** Finishes the batch. Its two buffers belong to it alone and can be transferred. */
  finish(): TaskBatch {
    const tasks = this.#tasks;
    const numbers = new Float64Array(tasks.length * numbersPerRow);
    const jobs = new Uint8Array(this.#jobBytes);
    let at = 0;
    let end = 0;
    for (let i = 0; i < tasks.length; i++) {
      const task = tasks[i] as RawTask;
      jobs.set(task.job, end);
      end += task.job.length;
      numbers[at++] = this.#handles[i] as number;
      numbers[at++] = task.attempt;
      numbers[at++] = task.scheduled_time;
      numbers[at++] = task.fencing_token;
      numbers[at++] = task.retry_times;
      numbers[at++] = task.has_parts ? 1 : 0;
      numbers[at++] = end;
    }
    return {
      count: tasks.length,
      ids: tasks.map((task) => task.instance_id).join(idSeparator),
      numbers,
      jobs,
      ...(this.#states && { states: this.#states }),
      ...(this.#keptEndings && { keptEndings: this.#keptEndings }),
      ...(this.#withheld && { withheld: this.#withheld }),
      ...(this.#withNextReader && { withNextReader: this.#withNextReader }),
    };
  }
}

/** Calls back with each task and the bytes of its job, in order. */
export function readTasks(batch: TaskBatch, take: (facts: TaskFacts, job: Buffer) => void): void {
  const ids = batch.ids.split(idSeparator);
  const { numbers } = batch;
  const jobs = Buffer.from(batch.jobs.buffer, batch.jobs.byteOffset, batch.jobs.byteLength);
  let at = 0;
  let from = 0;
  for (let i = 0; i < batch.count; i++) {
    const facts: TaskFacts = {
      handle: numbers[at++] as number,
      instanceId: ids[i] as string,
      attempt: numbers[at++] as number,
      scheduledTime: numbers[at++] as number,
      fencingToken: numbers[at++] as number,
      retryTimes: numbers[at++] as number,
      hasParts: numbers[at++] === 1,
    };
    const state = batch.states?.get(facts.handle);
    if (state !== undefined) {
      facts.state = { ...state, checkpoint: withoutMarkLines(state.checkpoint) };
      facts.hookMark = hookMarkIn(state.checkpoint);
      if (hasReplayMark(state.checkpoint)) facts.hasReplayMark = true;
    }
    if (batch.keptEndings !== undefined) facts.keptEnding = batch.keptEndings.get(facts.handle);
    if (batch.withheld?.has(facts.handle)) facts.hasWithheldCheckpoint = true;
    if (batch.withNextReader?.has(facts.handle)) facts.hasNextReader = true;
    const to = numbers[at++] as number;
    take(facts, jobs.subarray(from, to));
    from = to;
  }
}
