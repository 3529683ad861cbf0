package lts.spring;

import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Warns once if a job is submitted in the transaction of a {@code @Transactional} test, which Spring rolls back. */
final class RollbackWarning implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger("lts");

  /** Spring names the transaction of a test after its method. */
  private final String testName;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  RollbackWarning(TestContext test) {
    testName = ClassUtils.getQualifiedMethodName(test.getTestMethod(), test.getTestClass());
  }

  @Override
  public void run() {
    var isInTestTransaction = testName.equals(TransactionSynchronizationManager.getCurrentTransactionName()) && TestTransaction.isActive();
    if (!isInTestTransaction || !TestTransaction.isFlaggedForRollback() || hasWarned.getAndSet(true)) return;
    LOG.warn("the jobs of submitInTransaction in {} will never run, because the transaction of a @Transactional test is rolled back;"
        + " remove @Transactional from the test, or commit with TestTransaction.flagForCommit() and end()", testName);
  }
}
