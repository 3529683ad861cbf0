import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import javax.sql.DataSource;
import lts.*;
import lts.spring.*;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.*;

/** Submits jobs around the end of a transaction, on connections without auto-commit, which drop what nobody commits. */
public record LateSubmits(LtsJobs jobs, DataSource usual, AutowireCapableBeanFactory beans) {
  /** Returns the verdict on each submit, by its task. */
  @LtsRunner("late-submits") public Map<String, String> submits() {
    var verdicts = new HashMap<String, String>();
    var source = withoutAutoCommit();
    var manager = (JdbcTransactionManager) beans.initializeBean(new JdbcTransactionManager(source), "manager");
    var joining = new TransactionTemplate(manager);
    var own = new TransactionTemplate(manager, new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW));
    Consumer<String> submit = task -> verdicts.put(task, verdictOf(() -> jobs.submitInTransaction(job(task))));
    joining.executeWithoutResult(status -> {
      var other = withoutAutoCommit();
      new JdbcTemplate(other).execute("select 1");
      verdicts.put("other-source", verdictOf(() -> jobs.submitInTransaction(other, job("other-source"))));
      own.executeWithoutResult(inner -> {});
      submit.accept("after-inner");
      TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
        public void beforeCommit(boolean isReadOnly) {
          submit.accept("before-commit");
        }

        public void afterCommit() {
          own.executeWithoutResult(inner -> submit.accept("new-after-commit"));
          submit.accept("after-commit");
        }

        // A @TransactionalEventListener runs here.
        public void afterCompletion(int outcome) {
          joining.executeWithoutResult(inner -> submit.accept("joins-after-completion"));
        }
      });
    });
    return verdicts;
  }

  private static NewJob<?> job(String task) {
    return Submits.NOTE.job(1).taskId(task);
  }

  private DataSource withoutAutoCommit() {
    return new DriverManagerDataSource(((DriverManagerDataSource) usual).getUrl()) {
      @Override protected Connection getConnectionFromDriver(Properties properties) throws SQLException {
        var connection = super.getConnectionFromDriver(properties);
        connection.setAutoCommit(false);
        return connection;
      }
    };
  }

  private static String verdictOf(Runnable submit) {
    try {
      submit.run();
      return "ok";
    } catch (IllegalTransactionStateException error) {
      return error.getMessage();
    }
  }
}
