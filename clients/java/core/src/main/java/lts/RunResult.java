package lts;

import java.time.Instant;
import lts.proto.JobResult;
import org.jspecify.annotations.Nullable;

/**
 * The end of a run, as a {@link ResultListener} gets it.
 *
 * @param type the name of the job's type
 * @param state SUCCEEDED, FAILED, CANCELLED or LOST
 * @param message the result as text, or the error of the last attempt
 */
public record RunResult(Run<String> run, String taskId, String type, JobState state, String message, Instant endedAt) {
  static RunResult of(JobResult result, Client client) {
    return new RunResult(client.run(result.getInstanceId()), result.getTaskId(), JobType.nameOf(result.getType()),
        JobState.of(result.getState()), result.getMessage(), Instant.ofEpochMilli(result.getEndedAt()));
  }

  /** The id of the run, which is the same in each delivery. */
  public String runId() {
    return run.id();
  }

  /** Whether the job has this type. */
  public boolean is(JobType<?, ?> jobType) {
    return type.equals(jobType.name());
  }

  public boolean succeeded() {
    return state == JobState.SUCCEEDED;
  }

  /** What the runner has returned. For a workflow, give the type of its last step. Throws unless the run has succeeded. */
  public <R extends @Nullable Object> R result(JobType<?, R> jobType) {
    if (!succeeded()) throw new IllegalStateException("run " + runId() + " has no result, because it ended " + state);
    return run.as(jobType).read(type, message);
  }

  /** Reads the payload from the scheduler, as {@link Run#payload} does. */
  public <P> P payload(JobType<P, ?> jobType) {
    return run.payload(jobType);
  }

  /** Leaves out the result, which may be confidential. */
  @Override
  public String toString() {
    return "RunResult[runId=" + runId() + ", type=" + type + ", state=" + state + "]";
  }
}
