import { toLtsError } from '../../../../../shared/errors/lts-error.ts';
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { mistakesOf, refuseMistakes } from '../../../../../shared/job/new-input/mistakes.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { OwnedGroups } from '../../../core/queue/owned-groups.ts';
import type { Calendars } from '../calendars/calendars.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { refusal, type Reply, withWarnings } from '../../../core/admit/answers.ts';
import { checkCalendar } from './check-calendar.ts';
import type { Enrollment } from './enrollment.ts';
import { refuseCircle } from '../followers/follower-circle.ts';
import type { HeldAdmits } from '../../../core/admit/held-admits.ts';
import {
  type CheckedSubmission,
  lacksDefaults,
  type SubmissionChecks,
  withDefaults,
} from '../../../core/admit/submission.ts';
import { toAdmit } from '../../../core/admit/to-admit.ts';
import { TypedSchedules } from './typed-schedules.ts';

export interface ScheduleAdmissionDeps {
  groups: OwnedGroups;
  enrollment: Enrollment;
  calendars: Calendars;
  store: WithStatus<'findInstance' | 'findSchedule'>;
  clock: Clock;
}

/** Admits schedules. A schedule does not count against the backlog. Its runs do, when it fires. */
export class ScheduleAdmission {
  readonly #deps: ScheduleAdmissionDeps;
  readonly #checks: SubmissionChecks;
  readonly #held: HeldAdmits;
  readonly #typed: TypedSchedules;

  constructor(deps: ScheduleAdmissionDeps, checks: SubmissionChecks, held: HeldAdmits) {
    this.#deps = deps;
    this.#checks = checks;
    this.#held = held;
    this.#typed = new TypedSchedules(deps.store);
  }

  admit(submission: CheckedSubmission, reply: Reply): void {
    const { job } = submission;
    const needsReads = job.followers.length > 0 || job.calendar !== null || job.cron_expression.includes(';');
    if (needsReads || dependsOnStored(submission)) void this.#enrollAfterReads(submission, reply);
    else this.#enroll(submission, reply);
  }

  /** Checks the settings, the followers and the times of a schedule against what the store has. */
  async #enrollAfterReads(given: CheckedSubmission, reply: Reply): Promise<void> {
    const { store, calendars, clock } = this.#deps;
    const { job } = given;
    try {
      const row = dependsOnStored(given) ? await store.status.findSchedule(job.node_group, job.task_id) : undefined;
      const stored = row?.job && decodeJob(row.job);
      if (given.isNew) refuseMistakes(job, stored);
      const submission = withDefaults(given, stored);
      if (job.followers.length > 0) await refuseCircle(store, job);
      const warning = await checkCalendar(calendars, job, clock.now());
      this.#enroll(this.#checks.check(submission), withWarnings(warning ? [warning] : [], reply));
    } catch (error) {
      reply(refusal(job.instance_id, toLtsError(error)));
    }
  }

  #enroll({ job, bytes, fromFailStore, isNew, id, partition, now }: CheckedSubmission, reply: Reply): void {
    const { groups, enrollment } = this.#deps;
    const admit = toAdmit(job, id, bytes, partition, now, fromFailStore);
    if (isNew && job.warn_other_type) admit.sameTypeOnly = true;
    // Jobs that were submitted earlier may have the same task id, so they are stored first.
    this.#held.releaseGroup(groups.groups.get(job.node_group));
    const enroll = (done: Reply): void => enrollment.enroll(job, admit, done);
    if (admit.sameTypeOnly) void this.#typed.enroll(admit, enroll).then(reply);
    else enroll(reply);
  }
}

/** Whether a schedule has settings that pass unchanged only if the stored schedule of its task has them too. */
function dependsOnStored(submission: CheckedSubmission): boolean {
  return lacksDefaults(submission) || (submission.isNew && mistakesOf(submission.job).length > 0);
}
