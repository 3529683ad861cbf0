package lts;

/** The part of {@link JobContext#runPart} has not succeeded. Unless it is caught, the run fails without a retry. */
public final class PartFailedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String part;
  private final String runId;

  PartFailedException(PartResult<?> end) {
    super("part " + end.name() + " failed: " + end.message());
    part = end.name();
    runId = end.runId();
  }

  /** The name of the part. */
  public String part() {
    return part;
  }

  /** The id of the part. */
  public String runId() {
    return runId;
  }
}
