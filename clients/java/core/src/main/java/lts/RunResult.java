package lts;

import java.time.Instant;
import lts.proto.JobResult;

/** The end of a run, as a {@link ResultListener} gets it. */
public final class RunResult {
  private final JobResult result;
  private final Json mapper;

  RunResult(JobResult result, Json mapper) {
    this.result = result;
    this.mapper = mapper;
  }

  /** The id of the run, which is the same in each delivery. */
  public String runId() {
    return result.getInstanceId();
  }

  public String taskId() {
    return result.getTaskId();
  }

  /** The name of the job's type. */
  public String type() {
    return JobType.nameOf(result.getType());
  }

  /** Whether the job has this type. */
  public boolean is(JobType<?> jobType) {
    return type().equals(jobType.name());
  }

  /** SUCCEEDED, FAILED, CANCELLED or LOST. */
  public JobState state() {
    return JobState.of(result.getState());
  }

  public boolean succeeded() {
    return state() == JobState.SUCCEEDED;
  }

  /** The result as text, or the error of the last attempt. */
  public String message() {
    return result.getMessage();
  }

  /** What the runner has returned. Throws an IllegalStateException unless the run has succeeded. */
  public <R> R result(Class<R> type) {
    if (!succeeded()) throw new IllegalStateException("run " + runId() + " has no result, because it ended " + state());
    return mapper.readResult(message(), type, "the result of run " + runId());
  }

  public Instant endedAt() {
    return Instant.ofEpochMilli(result.getEndedAt());
  }

  @Override
  public String toString() {
    return "RunResult[runId=" + runId() + ", type=" + type() + ", state=" + state() + "]";
  }
}
