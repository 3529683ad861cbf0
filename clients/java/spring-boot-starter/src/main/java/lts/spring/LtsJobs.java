package lts.spring;

import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import lts.Client;
import lts.Commits;
import lts.NewJob;
import lts.proto.SubmitResult;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.Assert;

/** Submits jobs in the current transaction, after it, or at once. The bean {@link Client} has all other calls. */
public class LtsJobs {
  private static final Logger LOG = LoggerFactory.getLogger("lts");

  private final Client client;
  private final SubmitTables tables = new SubmitTables();

  public LtsJobs(Client client) {
    this.client = client;
  }

  /**
   * Inserts the job into the table lts_submit, in the current transaction of JDBC or JPA. The job exists if and only if that
   * commits. Throws outside a transaction, and for an invalid payload or name.
   *
   * @return the id of the run, for {@link Client#await} after the commit
   */
  public String submitInTransaction(NewJob job) {
    return submitInTransaction(SubmitTables.currentDataSource(), job);
  }

  /** As {@link #submitInTransaction(NewJob)}, for a thread with transactions on several databases. */
  public String submitInTransaction(DataSource source, NewJob job) {
    return tables.insert(client, source, job);
  }

  /** Submits at once. The job may run before the current transaction commits, and also if that rolls back. */
  public SubmitResult submit(NewJob job) {
    return client.submit(job);
  }

  /**
   * Submits when the current transaction has committed. Without one, it acts as {@link #submit}. The job is lost if the process
   * dies in between, or if the submit fails. That is logged and not thrown, because the transaction has succeeded.
   *
   * @return the result, complete when the transaction has ended, and cancelled after a rollback
   */
  public CompletableFuture<SubmitResult> submitAfterCommit(NewJob job) {
    if (!PendingCommit.isPossible()) return CompletableFuture.completedFuture(submit(job));
    var submit = client.prepare(job);
    var result = new CompletableFuture<SubmitResult>();
    PendingCommit.register().whenComplete((none, failure) -> {
      if (failure instanceof CancellationException) result.cancel(false);
      if (result.isCancelled()) return;
      try {
        Assert.state(failure == null, () -> failure.getMessage());
        Commits.runUninterrupted(() -> result.complete(submit.get()));
      } catch (RuntimeException error) {
        LOG.error("a job of submitAfterCommit may be lost: {}", job, error);
        result.completeExceptionally(error);
      }
    });
    return result;
  }

  Optional<String> outboxWarning() {
    return tables.warning();
  }
}
