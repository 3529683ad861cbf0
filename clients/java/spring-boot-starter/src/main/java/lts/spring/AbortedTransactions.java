package lts.spring;

import java.sql.SQLException;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Recognizes a transaction of PostgreSQL in which a statement has failed. PostgreSQL answers its commit by a rollback, but the
 * driver and Spring report a success.
 */
final class AbortedTransactions {
  private static final boolean HAS_POSTGRES =
      isPresent("org.postgresql.core.BaseConnection") && isPresent("org.springframework.jdbc.datasource.ConnectionHolder");

  private AbortedTransactions() {}

  /** Asks only the driver, and not the server. */
  static boolean isCurrentAborted() {
    return HAS_POSTGRES && TransactionSynchronizationManager.getResourceMap().values().stream().anyMatch(Postgres::isAborted);
  }

  private static boolean isPresent(String className) {
    return ClassUtils.isPresent(className, AbortedTransactions.class.getClassLoader());
  }

  /** The JVM loads this class, and the optional libraries with it, only at its first use. */
  private static final class Postgres {
    static boolean isAborted(Object resource) {
      if (!(resource instanceof ConnectionHolder holder) || holder.getConnectionHandle() == null) return false;
      try {
        var connection = holder.getConnection();
        return connection.isWrapperFor(BaseConnection.class)
            && connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.FAILED;
      } catch (SQLException broken) {
        // The commit on a broken connection fails too, and Spring reports that.
        return false;
      }
    }
  }
}
