package lts;

/** Throw it in a runner to end the job as FAILED, without a retry. */
public final class DoNotRetry extends RuntimeException {
  private static final long serialVersionUID = 1;

  public DoNotRetry(String message) {
    super(message);
  }
}
