package lts.spring;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import lts.Client;
import lts.NewJob;
import lts.Run;
import lts.StarterAccess;
import lts.TestServer;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The tables lts_submit into which this process inserts. The optional spring-jdbc is loaded only at the first insert. */
final class SubmitTables {
  private static final long MAX_WAIT_SECONDS = 300;
  private static final String MANAGER_ADVICE = "begin it with a transaction manager of JDBC or JPA that is a bean";

  /** The server that takes the place of the tables in a test, or null. */
  volatile TestServer testServer;
  volatile Runnable beforeInsert = () -> {};
  private final Set<DataSource> used = ConcurrentHashMap.newKeySet();

  static DataSource currentDataSource() {
    requireTransaction();
    var found = List.copyOf(TransactionSynchronizationManager.getResourceMap().keySet()).stream()
        .filter(DataSource.class::isInstance).map(DataSource.class::cast).filter(OpenTransactions::hasBegun).toList();
    if (found.size() == 1) return found.get(0);
    if (found.isEmpty()) throw Misuse.of("the current transaction has no DataSource; " + MANAGER_ADVICE);
    throw Misuse.of(
        "this thread has transactions on " + found.size() + " DataSources; name one, as in submitInTransaction(dataSource, job)");
  }

  <R> Run<R> insert(Client client, DataSource source, NewJob<R> job) {
    requireTransaction();
    if (!OpenTransactions.hasBegun(Jdbc.target(source)))
      throw Misuse.of("the DataSource of submitInTransaction is not part of the current transaction; " + MANAGER_ADVICE);
    if (!OpenTransactions.isOpen(Jdbc.target(source)))
      throw Misuse.of("the transaction of submitInTransaction has ended; call it before the commit, or with the propagation REQUIRES_NEW");
    beforeInsert.run();
    var server = testServer;
    if (server != null) return StarterAccess.submitAfter(PendingCommit.register(), server, client, job);
    var run = Jdbc.insert(client, source, job);
    used.add(source);
    return run;
  }

  /** Reports rows that no relay takes. The scheduler cannot report a relay that has never started. */
  Optional<String> warning() {
    return used.stream().flatMap(source -> Jdbc.warning(source).stream()).findFirst();
  }

  private static void requireTransaction() {
    if (!PendingCommit.isPossible())
      throw Misuse.of("submitInTransaction needs a transaction; add @Transactional, or use submit");
  }

  /** The JVM loads each class that a class throws, so naming it here lets an application start without spring-tx. */
  private static final class Misuse {
    static RuntimeException of(String problem) {
      return new IllegalTransactionStateException(problem);
    }
  }

  private static final class Jdbc {
    /** A manager binds its connection under the target of such a proxy. */
    static DataSource target(DataSource source) {
      return source instanceof TransactionAwareDataSourceProxy proxy ? proxy.getTargetDataSource() : source;
    }

    static <R> Run<R> insert(Client client, DataSource source, NewJob<R> job) {
      ConnectionCallback<Run<R>> insert = connection -> client.submitInTransaction(connection, job);
      return new JdbcTemplate(source).execute(insert);
    }

    static Optional<String> warning(DataSource source) {
      var query = "SELECT created_at FROM lts_submit WHERE error IS NULL ORDER BY seq LIMIT 1";
      try {
        return new JdbcTemplate(source).queryForList(query, Long.class).stream()
            .map(createdAt -> (System.currentTimeMillis() - createdAt) / 1_000)
            .filter(seconds -> seconds > MAX_WAIT_SECONDS)
            .map(seconds -> "a job has waited for " + seconds + " s in the table lts_submit; check that lts relay runs")
            .findFirst();
      } catch (DataAccessException error) {
        return Optional.of("the table lts_submit cannot be read: " + error.getMessage());
      }
    }
  }
}
