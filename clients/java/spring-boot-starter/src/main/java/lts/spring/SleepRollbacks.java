package lts.spring;

import java.util.function.BooleanSupplier;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;

/** Finds the rollbacks of writes that a {@link lts.Sleep} causes, as in a TransactionTemplate that is no bean. */
final class SleepRollbacks implements TransactionExecutionListener {
  private static final class Watch {
    boolean isRollbackAskedFor;
    volatile boolean hasLostWrites;
  }

  /** Belongs to the last Sleep that this thread has created in a transaction. */
  private static final ThreadLocal<Watch> CURRENT = new ThreadLocal<>();

  /** See {@link lts.Transactions#watchSleep}. */
  static BooleanSupplier watch() {
    var watch = new Watch();
    CURRENT.set(watch);
    return () -> {
      CURRENT.remove();
      return watch.hasLostWrites;
    };
  }

  /** Says that a rule of the application causes the next rollback. */
  static void expectRollback() {
    if (CURRENT.get() instanceof Watch watch) watch.isRollbackAskedFor = true;
  }

  @Override
  public void beforeRollback(TransactionExecution transaction) {
    if (!(CURRENT.get() instanceof Watch watch)) return;
    var isAskedFor = watch.isRollbackAskedFor || transaction.isRollbackOnly();
    watch.isRollbackAskedFor = false;
    if (!isAskedFor && !transaction.isReadOnly() && !PostgresTransactions.hasCurrentOnlyRead()) watch.hasLostWrites = true;
  }
}
