package lts.spring;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import lts.Client;
import lts.Commits;
import lts.LimitClient;
import lts.NewJob;
import lts.Run;
import lts.ScheduleClient;
import lts.TestServer;
import lts.proto.SubmitResult;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.Assert;

/** Submits jobs, and manages the runs, schedules and limits of lts.group. The bean {@link Client} has the calls for other groups. */
public class LtsJobs {
  private static final Logger LOG = LoggerFactory.getLogger("lts");

  private final Client client;
  private final String group;
  private final SubmitTables tables = new SubmitTables();

  public LtsJobs(Client client) {
    this.client = client;
    group = "";
  }

  /** {@code group} is that of the schedules and limits, and of jobs that name none. */
  public LtsJobs(Client client, String group) {
    this.client = client.withGroup(group);
    this.group = group;
  }

  /**
   * Inserts the job into the table lts_submit, in the current transaction of JDBC or JPA. The job exists if and only if that
   * commits. Throws outside a transaction, and for an invalid payload or name.
   *
   * @return the id of the run, for {@link #run(String)} after the commit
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

  /** Submits any number of jobs at once, in few calls. Throws {@link lts.BatchFailedException} unless all are confirmed. */
  public List<Run> submitMany(Collection<NewJob> jobs) {
    return client.submitMany(jobs).stream().map(client::run).toList();
  }

  /** Returns the handle of a run from its stored id. It makes no call. */
  public Run run(String id) {
    return client.run(id);
  }

  /** Returns the handle of a submitted job. For a duplicate, that is the run which was there before. */
  public Run run(SubmitResult submitted) {
    return client.run(submitted);
  }

  /** Returns the newest run with a {@link NewJob#taskId}, which may have ended. */
  public Optional<Run> runOfTask(String taskId) {
    return client.runOfTask(group, taskId);
  }

  public ScheduleClient schedules() {
    return client.schedules(group);
  }

  public LimitClient limits() {
    return client.limits(group);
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

  /** Lets a test server take the jobs of transactions. Null returns to the table. */
  void replaceTable(TestServer server) {
    tables.testServer = server;
  }

  /** Lets a test check each transaction that gets a job. */
  void beforeInsert(Runnable check) {
    tables.beforeInsert = check;
  }

  Optional<String> outboxWarning() {
    return tables.warning();
  }
}
