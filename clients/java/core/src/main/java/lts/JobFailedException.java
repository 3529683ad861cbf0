package lts;

import lts.proto.Instance;

/** An awaited run has ended in another state than SUCCEEDED. */
public final class JobFailedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Instance run;

  JobFailedException(Instance run) {
    super("run " + run.getInstanceId() + " ended " + run.getState() + ": " + run.getMessage());
    this.run = run;
  }

  /** The state and the error of the run. */
  public RunInfo info() {
    return RunInfo.of(run);
  }
}
