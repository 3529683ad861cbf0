import type { Core } from '../../core/wire.ts';
import { Enrollment } from './admit/enrollment.ts';
import { ScheduleAdmission } from './admit/schedule-admission.ts';
import { Calendars } from './calendars/calendars.ts';
import { ScheduleControl } from './edits/schedule-control.ts';
import { WorkerStarts } from './edits/worker-starts.ts';
import { GuardedRuns } from './firing/guarded-runs.ts';
import { Scheduler } from './firing/scheduler.ts';
import { Followers } from './followers/followers.ts';
import { ScheduleCheck } from './upkeep/check-schedules.ts';
import { LastRuns } from './upkeep/last-runs.ts';
import type { TrackerPorts } from '../../tracker-ports.ts';

/** The components that accept, fire and change schedules. */
export interface Schedules {
  /** Live runs of schedules that limit them. */
  guarded: GuardedRuns;
  calendars: Calendars;
  scheduler: Scheduler;
  scheduleAdmission: ScheduleAdmission;
  schedules: ScheduleControl;
  followers: Followers;
  workerStarts: WorkerStarts;
  lastRuns: LastRuns;
  scheduleCheck: ScheduleCheck;
}

/** A downstream schedule that may not have started after a run of its leader. */
type MissedFollower = Record<'node_group' | 'subject' | 'instance_id' | 'leader', string>;

export function wireSchedules(
  core: Core,
  { config, newId }: TrackerPorts,
  followerMissed: (follower: MissedFollower) => void,
): Schedules {
  const { store, groups, pipeline, admission, repairs, clock } = core;
  const guarded = new GuardedRuns((task) => scheduler.runEnded(task));
  const calendars = new Calendars(core);
  const deps = { ...core, guarded, calendars, newId, retentionMs: config.retention };
  const scheduler: Scheduler = new Scheduler({
    ...deps,
    onChanged: (row) => {
      workerStarts.scheduleChanged(row);
      for (const subject of row.policy.followers ?? [])
        followerMissed({ node_group: row.nodeGroup, subject, instance_id: '', leader: row.taskId });
    },
  });
  const schedules = new ScheduleControl({ ...deps, scheduler });
  const workerStarts: WorkerStarts = new WorkerStarts({ ...deps, schedules });
  const enrollment = new Enrollment(pipeline, scheduler, clock);
  return {
    guarded,
    calendars,
    scheduler,
    scheduleAdmission: new ScheduleAdmission({ ...deps, enrollment }, admission.checks, admission.held),
    schedules,
    followers: new Followers({
      ...deps,
      schedules: () => schedules,
      onMissing: (node_group, subject, { id, taskId }) =>
        followerMissed({ node_group, subject, instance_id: id, leader: taskId }),
    }),
    workerStarts,
    lastRuns: new LastRuns(deps),
    scheduleCheck: new ScheduleCheck(groups, scheduler, guarded, store, clock, repairs),
  };
}
