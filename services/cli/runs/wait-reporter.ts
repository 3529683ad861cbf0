import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { type Output, shortName } from '../output/output.ts';
import type { Target } from '../target.ts';

/** Delay before the first report, so that quick jobs print nothing. */
const firstReportDelayMs = 2_000;
const reportIntervalMs = 5_000;

/** Reasons of runs that wait on purpose. */
const intendedReasons: readonly string[] = ['WAIT_REASON_SLEEPS', 'WAIT_REASON_APPROVAL'];

/** Message for a job that the gateway has stored and no tracker knows yet. */
export const storedMessage = 'the gateway keeps it on its disk and sends it as soon as a tracker answers';

/** Whether an error about a locally stored job only means that no tracker has it yet. */
export function isNotForwardedYet(error: unknown): boolean {
  return error instanceof LtsError && (error.reason === 'INSTANCE_NOT_FOUND' || error.reason === 'NO_TRACKER');
}

/** Reports on standard error why awaited jobs do not run, once per cause and group. */
export class WaitReporter {
  readonly #target: Target;
  readonly #output: Output;
  readonly #clock: Clock;
  readonly #reported = new Set<string>();
  readonly #stored: ReadonlySet<string>;
  #nextAt: number;

  /** @param stored jobs that the gateway has kept on its disk */
  constructor(target: Target, output: Output, clock: Clock, stored: ReadonlySet<string> = new Set()) {
    this.#stored = stored;
    this.#target = target;
    this.#output = output;
    this.#clock = clock;
    this.#nextAt = clock.monotonic() + firstReportDelayMs;
  }

  /** Asks the tracker for wait causes if a report is due. Call it while the run waits. Never rejects. */
  async poll(id: string, group: string, attempts = 0): Promise<void> {
    if (this.#clock.monotonic() < this.#nextAt) return;
    try {
      const name = { instance_id: id, task_id: '', node_group: '' };
      const { causes } = await this.#target.call('AdminService/ExplainInstance', name);
      const what = attempts === 0 ? `${id} has not begun` : `${id} waits for its next attempt`;
      for (const { reason, message } of causes) {
        const [subject, scope] = intendedReasons.includes(reason) ? [`${id} waits`, id] : [what, group];
        this.#report(subject, scope, shortName(reason, 'WAIT_REASON'), message);
      }
    } catch (error) {
      if (isNotForwardedYet(error) && this.#stored.has(id))
        this.#report(`${id} has not begun`, group, 'STORED_LOCALLY', storedMessage);
      else if (error instanceof LtsError)
        this.#report(`cannot find out why ${id} waits`, group, error.reason, error.message);
    }
    this.#nextAt = this.#clock.monotonic() + reportIntervalMs;
  }

  /** Like `poll`, for a workflow that runs. Reports each of its steps that sleeps or waits for a signal or a person. */
  async pollSteps(id: string): Promise<void> {
    if (this.#clock.monotonic() < this.#nextAt) return;
    const name = { instance_id: id, task_id: '', node_group: '' };
    const answer = await this.#target.call('AdminService/ExplainInstance', name).catch(() => undefined);
    for (const { reason, message } of answer?.causes ?? []) {
      // The message begins with the names of the steps, and its rest changes with the time that is left.
      const steps = /^(step \S+: )*/.exec(message)?.[0];
      if (intendedReasons.includes(reason))
        this.#report(`${id} waits`, `${id} ${steps}`, shortName(reason, 'WAIT_REASON'), message);
    }
    this.#nextAt = this.#clock.monotonic() + reportIntervalMs;
  }

  /** Prints a reason once in each scope. */
  #report(what: string, scope: string, reason: string, message: string): void {
    const key = `${reason} ${scope}`;
    if (this.#reported.has(key)) return;
    this.#reported.add(key);
    this.#output.message(`${what}: ${reason}: ${message}`);
  }
}
