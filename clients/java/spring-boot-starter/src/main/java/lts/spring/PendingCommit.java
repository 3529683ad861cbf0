package lts.spring;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The commit of the work that the current transaction has done so far. Its future is cancelled by a rollback, also by one to an
 * earlier savepoint, and fails if the outcome is unknown.
 */
final class PendingCommit implements TransactionSynchronization {
  private final CompletableFuture<Void> commit = new CompletableFuture<>();
  private final Set<Object> laterSavepoints = new HashSet<>();
  private final boolean isShared;
  private boolean hasCommitted;

  private PendingCommit(boolean isShared) {
    this.isShared = isShared;
  }

  /** Whether this thread is in a transaction. */
  static boolean isPossible() {
    return TransactionSynchronizationManager.isSynchronizationActive() && TransactionSynchronizationManager.isActualTransactionActive();
  }

  /** Returns a new future. Those of one transaction complete in the order of their calls. */
  static CompletableFuture<Void> register() {
    return register(false);
  }

  /** As {@link #register}, but calls in a row share their future, unless a savepoint was set between them. */
  static CompletableFuture<Void> shared() {
    var all = TransactionSynchronizationManager.getSynchronizations();
    var last = all.isEmpty() ? null : all.get(all.size() - 1);
    if (last instanceof PendingCommit pending && pending.isShared && pending.laterSavepoints.isEmpty() && !pending.commit.isDone())
      return pending.commit;
    return register(true);
  }

  private static CompletableFuture<Void> register(boolean isShared) {
    var pending = new PendingCommit(isShared);
    TransactionSynchronizationManager.registerSynchronization(pending);
    return pending.commit;
  }

  @Override
  public void savepoint(Object savepoint) {
    laterSavepoints.add(savepoint);
  }

  @Override
  public void savepointRollback(Object savepoint) {
    if (!laterSavepoints.contains(savepoint)) commit.cancel(false);
  }

  @Override
  public void beforeCommit(boolean isReadOnly) {
    if (PostgresTransactions.isCurrentAborted()) commit.cancel(false);
  }

  /** A method that an after-commit listener calls joins the ended transaction. Spring calls this, and then reports an unknown status. */
  @Override
  public void afterCommit() {
    hasCommitted = true;
  }

  @Override
  public void afterCompletion(int status) {
    if (status == STATUS_ROLLED_BACK) commit.cancel(false);
    else if (hasCommitted || status == STATUS_COMMITTED) commit.complete(null);
    else commit.completeExceptionally(new IllegalStateException("it is unknown whether the transaction has committed"));
  }
}
