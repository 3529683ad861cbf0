package lts.spring;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import lts.Transactions;
import org.springframework.util.ClassUtils;

/** Lets checkpoints follow Spring's transactions. The library finds this class as a service; applications do not use it. */
public final class SpringTransactions implements Transactions {
  private static final boolean HAS_SPRING_TX =
      ClassUtils.isPresent("org.springframework.transaction.TransactionManager", SpringTransactions.class.getClassLoader());

  @Override
  public Optional<CompletableFuture<Void>> pendingCommit() {
    return HAS_SPRING_TX && PendingCommit.isPossible() ? Optional.of(PendingCommit.shared()) : Optional.empty();
  }

  @Override
  public BooleanSupplier watchSleep() {
    return HAS_SPRING_TX && PendingCommit.isPossible() ? SleepRollbacks.watch() : () -> false;
  }
}
