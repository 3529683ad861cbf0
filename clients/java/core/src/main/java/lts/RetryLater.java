package lts;

import java.time.Duration;

/** Throw it in a runner to use a retry after this delay. */
public final class RetryLater extends RuntimeException {
  private static final long serialVersionUID = 1;

  final long delayMs;

  public RetryLater(Duration delay, String message) {
    super(message);
    delayMs = delay.isNegative() ? 1 : Limits.millis("delay", delay);
  }
}
