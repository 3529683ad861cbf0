package lts.spring;

import io.grpc.Context;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import lts.Client;
import lts.LtsException;
import lts.NewJob;
import lts.proto.SubmitResult;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;

/** Submits jobs, at once or after the current transaction. The bean {@link Client} has all other calls. */
public class LtsJobs {
  private static final Logger LOG = LoggerFactory.getLogger("lts");

  private final Client client;

  public LtsJobs(Client client) {
    this.client = client;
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
    if (!TransactionSynchronizationManager.isSynchronizationActive() || !TransactionSynchronizationManager.isActualTransactionActive())
      return CompletableFuture.completedFuture(submit(job));
    var deferred = new DeferredSubmit(job, client.prepare(job));
    TransactionSynchronizationManager.registerSynchronization(deferred);
    return deferred.result;
  }

  private static final class DeferredSubmit implements TransactionSynchronization {
    final CompletableFuture<SubmitResult> result = new CompletableFuture<>();
    private final Set<Object> laterSavepoints = new HashSet<>();
    private final NewJob job;
    private final Supplier<SubmitResult> submit;
    private boolean hasCommitted;

    DeferredSubmit(NewJob job, Supplier<SubmitResult> submit) {
      this.job = job;
      this.submit = submit;
    }

    @Override
    public void savepoint(Object savepoint) {
      laterSavepoints.add(savepoint);
    }

    @Override
    public void savepointRollback(Object savepoint) {
      if (!laterSavepoints.contains(savepoint)) result.cancel(false);
    }

    /** A method that an after-commit listener calls joins the ended transaction. Spring calls this, and then reports an unknown status. */
    @Override
    public void afterCommit() {
      hasCommitted = true;
    }

    @Override
    public void afterCompletion(int status) {
      if (status == STATUS_ROLLED_BACK) result.cancel(false);
      if (result.isCancelled()) return;
      try {
        Assert.state(hasCommitted || status == STATUS_COMMITTED, "it is unknown whether the transaction has committed");
        // The transaction has committed, so the cancellation of a gRPC call that it serves must not cancel the submit.
        Context.current().fork().run(() -> result.complete(submitUninterrupted()));
      } catch (RuntimeException error) {
        LOG.error("a job of submitAfterCommit may be lost: {}", job, error);
        result.completeExceptionally(error);
      }
    }

    /** A runner can commit after its interrupt. Its work then counts, and so must its jobs. */
    private SubmitResult submitUninterrupted() {
      var wasInterrupted = Thread.interrupted();
      try {
        return submit.get();
      } catch (LtsException error) {
        if (!Thread.currentThread().isInterrupted()) throw error;
        return submitUninterrupted();
      } finally {
        if (wasInterrupted) Thread.currentThread().interrupt();
      }
    }
  }
}
