package lts.spring;

import java.sql.SQLException;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Reads the state of this thread's transaction, if that is one of PostgreSQL. */
final class PostgresTransactions {
  private static final boolean HAS_POSTGRES =
      isPresent("org.postgresql.core.BaseConnection") && isPresent("org.springframework.jdbc.datasource.ConnectionHolder");
  /** A lock on a row assigns an id too, but only a write takes a stronger lock on the table. */
  private static final String HAS_ONLY_READ = """
      SELECT CASE WHEN txid_current_if_assigned() IS NULL THEN true ELSE NOT EXISTS (
        SELECT FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'relation'
        AND mode NOT IN ('AccessShareLock', 'RowShareLock')) END""";

  private PostgresTransactions() {}

  /**
   * Whether a statement has failed. PostgreSQL then answers the commit by a rollback, but the driver and Spring report a success.
   * It asks only the driver, and not the server.
   */
  static boolean isCurrentAborted() {
    return HAS_POSTGRES && TransactionSynchronizationManager.getResourceMap().values().stream().anyMatch(Postgres::isAborted);
  }

  /** Whether the server confirms that nothing was written. Any other resource, such as an EntityManager, may hold changes. */
  static boolean hasCurrentOnlyRead() {
    var resources = TransactionSynchronizationManager.getResourceMap().values();
    return HAS_POSTGRES && !resources.isEmpty() && resources.stream().allMatch(Postgres::hasOnlyRead);
  }

  private static boolean isPresent(String className) {
    return ClassUtils.isPresent(className, PostgresTransactions.class.getClassLoader());
  }

  /** The JVM loads this class, and the optional libraries with it, only at its first use. */
  private static final class Postgres {
    static boolean hasOnlyRead(Object resource) {
      if (!(resource instanceof ConnectionHolder holder) || holder.getConnectionHandle() == null) return false;
      try {
        var connection = holder.getConnection();
        if (!connection.isWrapperFor(BaseConnection.class)) return false;
        try (var statement = connection.createStatement(); var row = statement.executeQuery(HAS_ONLY_READ)) {
          return row.next() && row.getBoolean(1);
        }
      } catch (SQLException unknown) {
        return false;
      }
    }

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
