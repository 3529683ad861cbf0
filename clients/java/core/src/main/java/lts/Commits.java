package lts;

import io.grpc.Context;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Ties calls to the commit of the application's transaction. */
final class Commits {
  private static final Transactions TRANSACTIONS =
      ServiceLoader.load(Transactions.class, Transactions.class.getClassLoader()).findFirst().orElse(Optional::empty);

  private Commits() {}

  /**
   * Makes a call that follows a commit. The committed work counts, so neither an interrupt nor the cancellation of a gRPC call
   * that this thread serves may prevent it. The call is repeated after an interrupt. The thread stays interrupted.
   */
  static void runUninterrupted(Runnable call) {
    Context.current().fork().run(() -> repeatAfterInterrupt(call));
  }

  /** See {@link Transactions#pendingCommit}. */
  static Optional<CompletableFuture<Void>> pending() {
    return TRANSACTIONS.pendingCommit();
  }

  /** See {@link Transactions#watchSleep}. */
  static BooleanSupplier watchSleep() {
    return TRANSACTIONS.watchSleep();
  }

  private static void repeatAfterInterrupt(Runnable call) {
    var wasInterrupted = Thread.interrupted();
    try {
      call.run();
    } catch (LtsException error) {
      if (!Thread.currentThread().isInterrupted()) throw error;
      repeatAfterInterrupt(call);
    } finally {
      if (wasInterrupted) Thread.currentThread().interrupt();
    }
  }
}
