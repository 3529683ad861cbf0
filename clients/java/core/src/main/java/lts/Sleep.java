package lts;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Throw it in a runner to begin again after this time or at a new signal, without using a retry. With the Spring starter, it
 * commits the transactions of {@code @Transactional} and of a TransactionTemplate bean.
 */
public final class Sleep extends RuntimeException {
  private static final long serialVersionUID = 1;

  final long delayMs;
  /** The commit of the transaction in which the runner has asked to sleep, or null. */
  private final transient CompletableFuture<Void> commit = Commits.pending().orElse(null);

  public Sleep(Duration length) {
    super("asked to sleep");
    delayMs = length.isNegative() ? 1 : Limits.millis("length", length);
  }

  boolean isRolledBack() {
    return commit != null && commit.isCompletedExceptionally();
  }
}
