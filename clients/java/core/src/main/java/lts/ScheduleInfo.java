package lts;

import java.time.Instant;
import java.util.Optional;
import lts.proto.Schedule;
import lts.proto.ScheduleState;

/**
 * A live schedule.
 *
 * @param cron the expression, or empty for a schedule with an interval
 * @param nextTime empty while it is suspended, or waits for the end of a run with a fixed delay
 */
public record ScheduleInfo(String taskId, String type, String title, String cron, boolean isSuspended, Optional<Instant> nextTime) {
  static ScheduleInfo of(Schedule schedule) {
    var job = schedule.getJob();
    var isSuspended = schedule.getState() == ScheduleState.SCHEDULE_STATE_SUSPENDED;
    return new ScheduleInfo(job.getTaskId(), JobType.nameOf(job.getType()), job.getTitle(), job.getCronExpression(), isSuspended,
        Time.instantOf(schedule.getNextFireTime()));
  }
}
