package lts;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Throw it in a runner to begin again after this time or at a new signal, without using a retry. With the Spring starter, it
 * commits the transactions of {@code @Transactional} and of a TransactionTemplate bean.
 */
public final class Sleep extends RuntimeException {
  private static final long serialVersionUID = 1;

  final long delayMs;
  private final transient BooleanSupplier hasLostWrites = Commits.watchSleep();

  public Sleep(Duration length) {
    super("asked to sleep");
    delayMs = length.isNegative() ? 1 : Limits.millis("length", length);
  }

  /** A sleep uses no retry, so without its writes the run would repeat the same work for ever. */
  boolean hasLostWrites() {
    return hasLostWrites != null && hasLostWrites.getAsBoolean();
  }
}
