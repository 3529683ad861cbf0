package lts;

import java.time.Duration;

/** Throw it in a runner to begin again after this time or at a new signal, without using a retry. */
public final class Sleep extends RuntimeException {
  private static final long serialVersionUID = 1;

  final long delayMs;

  public Sleep(Duration length) {
    super("asked to sleep");
    delayMs = length.isNegative() ? 1 : Limits.millis("length", length);
  }
}
