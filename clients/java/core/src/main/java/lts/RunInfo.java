package lts;

import java.time.Instant;
import java.util.Optional;
import lts.proto.Instance;

/** A run at the moment of {@link Run#info}. */
public final class RunInfo {
  /** Counts of the parts, shards or steps of a run. */
  public record Parts(int total, int succeeded, int failed) {}

  private final Instance run;

  RunInfo(Instance run) {
    this.run = run;
  }

  public String id() {
    return run.getInstanceId();
  }

  public String taskId() {
    return run.getJob().getTaskId();
  }

  public String type() {
    return JobType.nameOf(run.getJob().getType());
  }

  public JobState state() {
    return JobState.of(run.getState());
  }

  /** The result as text, or the error of the last attempt. */
  public String message() {
    return run.getMessage();
  }

  /** Number of the last attempt that has started, or 0. Sleeps and deployments raise it too. */
  public int attempt() {
    return run.getAttempt();
  }

  public int retriesUsed() {
    return run.getRetryTimes();
  }

  /** The runner's last report, from 0 to 1. It is 1 after a success, and otherwise 0 while no attempt runs. */
  public double progress() {
    return state() == JobState.SUCCEEDED ? 1 : run.getProgress();
  }

  public String progressText() {
    return run.getProgressText();
  }

  public Parts parts() {
    var counts = run.getParts();
    return new Parts(counts.getTotal(), counts.getSucceeded(), counts.getFailed());
  }

  /** The time at which the run is due, or was last due. */
  public Instant dueAt() {
    return Instant.ofEpochMilli(run.getDueAt());
  }

  public Optional<Instant> endedAt() {
    return Time.instantOf(run.getEndedAt());
  }

  @Override
  public String toString() {
    return "RunInfo[id=" + id() + ", type=" + type() + ", state=" + state() + "]";
  }
}
