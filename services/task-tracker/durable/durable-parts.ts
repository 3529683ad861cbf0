/*
 * The parts of a durable run. Each attempt adds them again, which finds the stored ones. A wait is a step, so a replay sees
 * no later part.
 *
 * A retry begins with the parts of all phases, and a step that is tried again finds those of its earlier try. So each part
 * has its phase as its wait number, and a wait reports only the phases that the runner has reached.
 */
import { type Journal, partsWaitPrefix } from '../../../shared/workflow/journal.js';
import { partIdOf } from '../../../shared/workflow/part-id.js';
import { failedStates, type RunParts } from '../parts/run-parts.js';
import type { DecodedJob } from '../run/decoded-job.js';
import type { JobContext } from '../run/job-context.js';
import type { EndedParts, PartResult } from '../run/runner.js';
import type { DurableAttempt } from './durable-attempt.js';
import type { DurableContext } from './types.js';

/** The numbers of the parts that a wait has reported, and the last phase among them. */
interface StoredWait {
  parts: number;
  failed: number;
  phase: number;
  /** Id of the run that has waited, if that is a retry. */
  run?: string;
}

interface ListedPart {
  name: string;
  phase: number;
  hasFailed: boolean;
}

export class DurableParts {
  readonly #context: JobContext;
  readonly #attempt: DurableAttempt;
  readonly #step: DurableContext['step'];
  #waits = 0;
  /** The wait number of phase 0. That of the hook `after` follows the shards. */
  #firstNumber = 0;
  /** The phase of the last parts that this attempt has added. */
  #addedPhase = 0;

  constructor(context: JobContext, attempt: DurableAttempt, step: DurableContext['step']) {
    [this.#context, this.#attempt, this.#step] = [context, attempt, step];
  }

  readonly addParts: DurableContext['addParts'] = (parts) => {
    const phase = this.#attempt.usePhase();
    const add = (): Promise<number> => {
      this.#addedPhase = Math.max(this.#addedPhase, phase);
      this.#parts.waitNumber = this.#firstNumber + phase;
      return this.#parts.add(parts);
    };
    return this.#attempt.isInStep ? add() : this.#attempt.addParts(add);
  };

  readonly waitForParts = async (): Promise<EndedParts> => {
    const attempt = this.#attempt;
    const reached = attempt.usePhase();
    attempt.phase++;
    if (attempt.isInStep) return attempt.waitInStep(this.#waitInStep(reached));
    const count = async (): Promise<StoredWait> => {
      await this.#parts.wait();
      const listed = await this.#list();
      // Only a retry has parts of a later phase here.
      if (!this.#isRetry) return this.#count(listed, lastPhaseOf(listed, reached));
      return { ...this.#count(listed, reached), run: this.#context.instanceId };
    };
    // It only reads, so it is tried again even in a run that works at most once.
    const stored = await this.#step(`${partsWaitPrefix}${++this.#waits}`, count, { retries: 3 });
    this.#pass(stored);
    return { failed: stored.failed, results: () => this.#results(stored) };
  };

  get #parts(): RunParts {
    const { parts } = this.#context;
    this.#firstNumber ||= parts.waitNumber;
    if (parts.replay) parts.replay.isDurable = true;
    return Object.assign(parts, { isDurable: true });
  }

  get #isRetry(): boolean {
    return (this.#context.job as DecodedJob).repeats !== '';
  }

  async #waitInStep(reached: number): Promise<EndedParts> {
    const ended = await this.#parts.wait();
    if (this.#context.attempt === 1 && !this.#isRetry) return ended;
    const listed = await this.#list();
    const wait = this.#count(listed, reached);
    this.#pass(wait);
    await this.#expectReplay(listed.filter(({ phase }) => phase > wait.phase));
    return { failed: wait.failed, results: () => upTo(wait.phase, listed, ended) };
  }

  /** The function of a step may skip a wait like any runner, so it must confirm its replay in the same way. */
  async #expectReplay(later: readonly ListedPart[]): Promise<void> {
    const isReopened = Boolean((this.#context.job as DecodedJob).fields.rerun?.from_steps.length);
    // The later parts may be those of other steps.
    if (later.length === 0 || isReopened || this.#attempt.openSteps > 1) return;
    const { replay } = this.#parts;
    await replay?.expectPhase(this.#firstNumber + later.reduce((min, { phase }) => Math.min(min, phase), Infinity));
    if (later.some(({ hasFailed }) => hasFailed)) await replay?.onUsed();
  }

  #count(listed: readonly ListedPart[], reached: number): StoredWait {
    // An earlier run may have added the same parts after more waits.
    const added = listed.filter(({ name }) => this.#parts.replay?.added.has(name));
    const phase = lastPhaseOf(added, Math.max(reached, this.#addedPhase));
    const reported = listed.filter((part) => part.phase <= phase);
    return { parts: reported.length, failed: reported.filter(({ hasFailed }) => hasFailed).length, phase };
  }

  #pass({ failed, phase }: StoredWait): void {
    this.#attempt.phase = Math.max(this.#attempt.phase, phase + 1);
    this.#parts.inherit(failed);
  }

  /** Only whole jobs have a wait number. The first attempt of a first run needs none, and spares their payloads. */
  async #list(): Promise<ListedPart[]> {
    const listed: ListedPart[] = [];
    const withJobs = this.#isRetry || this.#context.attempt > 1;
    for await (const { job, state } of this.#parts.list([], { withJobs })) {
      const phase = (job?.parent?.wait_number ?? 0) - this.#firstNumber;
      listed.push({ name: job?.task_id ?? '', phase, hasFailed: failedStates.includes(state) });
    }
    return listed;
  }

  async *#results({ parts, phase, run }: StoredWait): AsyncIterable<PartResult> {
    // The runner may have built on the ids that the parts had in that run.
    const runId = this.#isRetry && (run ?? (this.#context.checkpoint as Journal).key);
    const [attempt, seen] = [this.#attempt, this.#parts.seenFailures];
    const open = async (): Promise<AsyncIterable<PartResult>> => {
      const ended = await this.#parts.wait();
      return upTo(phase, this.#isRetry ? await this.#list() : [], ended);
    };
    const results = (await attempt.hold(open()))[Symbol.asyncIterator]();
    this.#parts.inherit(seen);
    for (let left = parts; left > 0; left--) {
      const next = await attempt.hold(results.next());
      if (next.done) return;
      yield runId ? Object.assign(next.value, { instanceId: partIdOf(runId, next.value.name) }) : next.value;
    }
  }
}

function lastPhaseOf(parts: readonly ListedPart[], min: number): number {
  return parts.reduce((max, { phase }) => Math.max(max, phase), min);
}

async function* upTo(phase: number, listed: readonly ListedPart[], ended: EndedParts): AsyncIterable<PartResult> {
  const later = new Set(listed.flatMap((part) => (part.phase > phase ? part.name : [])));
  for await (const result of ended.results()) if (!later.has(result.name)) yield result;
}
