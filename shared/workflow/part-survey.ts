import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { journalPrefix } from './journal.ts';
import { secretsOf } from '../job/built-in-jobs.ts';

/** Decides, for tracker and worker alike, whether a retry can take over the parts that a runner has added. */
export class PartSurvey {
  count = 0;
  #leastNumber = Infinity;
  #hasHidden = false;

  add(job: (Job | Job__Output) & { task_id: string }): void {
    this.count++;
    if (/^[1-9]\d*$/.test(job.task_id)) this.#leastNumber = Math.min(this.#leastNumber, Number(job.task_id));
    this.#hasHidden ||= secretsOf(job).size > 0;
  }

  /** Returns why they cannot be taken over together with this checkpoint. */
  obstacle(checkpoint: string): string | undefined {
    if (this.#hasHidden) return 'its parts have hidden values';
    // A part without a name gets its position, which begins anew in each attempt. A durable run names all its parts.
    const isNumbered = this.#leastNumber <= this.count && !checkpoint.startsWith(journalPrefix);
    return isNumbered ? 'its parts are numbered' : undefined;
  }
}
