package lts;

import java.time.Instant;
import java.util.Optional;
import lts.proto.Instance;

/**
 * A run at the moment of {@link Run#info}.
 *
 * @param message the result as text, or the error of the last attempt
 * @param attempt number of the last attempt that has started, or 0. Sleeps and deployments raise it too
 * @param progress the runner's last report, from 0 to 1. It is 1 after a success, and otherwise 0 while no attempt runs
 * @param dueAt the time at which the run is due, or was last due
 */
public record RunInfo(String id, String taskId, String type, JobState state, String message, int attempt, int retriesUsed, double progress,
    String progressText, Parts parts, Instant dueAt, Optional<Instant> endedAt) {
  /** Counts of the parts, shards or steps of a run. */
  public record Parts(int total, int succeeded, int failed) {}

  static RunInfo of(Instance run) {
    var state = JobState.of(run.getState());
    var parts = new Parts(run.getParts().getTotal(), run.getParts().getSucceeded(), run.getParts().getFailed());
    return new RunInfo(run.getInstanceId(), run.getJob().getTaskId(), JobType.nameOf(run.getJob().getType()), state, run.getMessage(),
        run.getAttempt(), run.getRetryTimes(), state == JobState.SUCCEEDED ? 1 : run.getProgress(), run.getProgressText(), parts,
        Instant.ofEpochMilli(run.getDueAt()), Time.instantOf(run.getEndedAt()));
  }

  /** Leaves out the result, which may be confidential. */
  @Override
  public String toString() {
    return "RunInfo[id=" + id + ", type=" + type + ", state=" + state + "]";
  }
}
