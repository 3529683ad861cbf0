package lts;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Tells the library of a framework's transactions. It is found by {@link java.util.ServiceLoader}; the Spring starter has one. */
public interface Transactions {
  /**
   * Returns the commit of what this thread has done so far, or nothing outside a transaction. The future completes after the
   * commit, and fails if that work is rolled back. Calls whose work can only be rolled back together should get the same future.
   */
  Optional<CompletableFuture<Void>> pendingCommit();

  /**
   * Is called when a {@link Sleep} is created. The result tells at the end of the runner or step whether that has rolled back
   * writes, although the code has not asked for a rollback.
   */
  default BooleanSupplier watchSleep() {
    return () -> false;
  }
}
