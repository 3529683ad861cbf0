/*
 * The parts of a durable run. Each attempt adds them again, which finds the stored ones. A wait is a step, so a replay sees
 * no later part.
 *
 * A retry begins with the parts of all phases, and a step that is tried again finds those of its earlier try. So each part
 * has its phase as its wait number, and a wait reports only the phases that the runner has reached. A step also has phases of
 * its own (`step-phases.ts`).
 */
import { type Journal, partsWaitPrefix } from '../../../shared/workflow/journal.js';
import { partIdOf } from '../../../shared/workflow/part-id.js';
import { failedStates, type RunParts } from '../parts/run-parts.js';
import type { DecodedJob } from '../run/decoded-job.js';
import type { JobContext } from '../run/job-context.js';
import type { EndedParts, PartResult } from '../run/runner.js';
import type { DurableAttempt } from './durable-attempt.js';
import type { ListedPart, StepPhases } from './step-phases.js';
import type { DurableContext } from './types.js';

/** The numbers of the parts that a wait has reported, and the last phase among them. */
interface StoredWait {
  parts: number;
  failed: number;
  phase: number;
  /** Id of the run that has waited, if that is a retry. */
  run?: string;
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
    const { phase } = this.#attempt;
    const step = this.#stepPhases();
    const add = (): Promise<number> => {
      this.#addedPhase = Math.max(this.#addedPhase, phase);
      const run = this.#parts;
      const place = { waitNumber: this.#firstNumber + phase, origin: step?.origin ?? '' };
      return run.add(parts, place, this.#isFirstAttempt ? undefined : step?.replay);
    };
    return step ? add() : this.#attempt.addParts(add);
  };

  readonly waitForParts = async (): Promise<EndedParts> => {
    const reached = this.#attempt.phase++;
    const step = this.#stepPhases();
    if (step) return this.#attempt.waitInStep(this.#waitInStep(step, reached));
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
    return Object.assign(parts, { isDurable: true });
  }

  get #isRetry(): boolean {
    return (this.#context.job as DecodedJob).repeats !== '';
  }

  /** Whether this is the first attempt of a run that is no retry. */
  get #isFirstAttempt(): boolean {
    return this.#context.attempt === 1 && !this.#isRetry;
  }

  #stepPhases(): StepPhases | undefined {
    return this.#attempt.useStepPhases(() => this.#list());
  }

  async #waitInStep(step: StepPhases, reached: number): Promise<EndedParts> {
    const number = step.beginWait();
    const ended = await this.#parts.wait();
    if (this.#isFirstAttempt) return ended;
    const all = await this.#list();
    const { earlier, later } = await step.split(number, all);
    const hidden = new Set(later.map(({ name }) => name));
    const listed = all.filter(({ name }) => !hidden.has(name));
    const wait = this.#count(listed, lastPhaseOf(earlier, reached));
    this.#pass(wait);
    async function* results(): AsyncIterable<PartResult> {
      await step.replay.onUsed();
      for await (const result of upTo(wait.phase, listed, ended)) if (!hidden.has(result.name)) yield result;
    }
    return { failed: wait.failed, results };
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
    const withJobs = !this.#isFirstAttempt;
    for await (const { job, state } of this.#parts.list([], { withJobs })) {
      const phase = (job?.parent?.wait_number ?? 0) - this.#firstNumber;
      const origin = job?.parent?.origin ?? '';
      listed.push({ name: job?.task_id ?? '', phase, origin, hasFailed: failedStates.includes(state) });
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
