package lts.spring;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import lts.Client;
import lts.JobType;
import lts.LimitClient;
import lts.NewJob;
import lts.Run;
import lts.RunFilter;
import lts.ScheduleClient;
import lts.TestServer;
import org.jspecify.annotations.Nullable;

/** Submits jobs, and manages the runs, schedules and limits of lts.group. The bean {@link Client} has the calls for other groups. */
public class LtsJobs {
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
   * commits. Throws outside a transaction, after its end, and for an invalid payload or name.
   *
   * @return the run, for use after the commit
   */
  public <R extends @Nullable Object> Run<R> submitInTransaction(NewJob<R> job) {
    return submitInTransaction(SubmitTables.currentDataSource(), job);
  }

  /** As {@link #submitInTransaction(NewJob)}, for a thread with transactions on several databases. */
  public <R extends @Nullable Object> Run<R> submitInTransaction(DataSource source, NewJob<R> job) {
    return tables.insert(client, source, job);
  }

  /** Submits at once. The job may run before the current transaction commits, and also if that rolls back. */
  public <R extends @Nullable Object> Run<R> submit(NewJob<R> job) {
    return client.submit(job);
  }

  /** Submits any number of jobs at once, in few calls. Throws {@link lts.BatchFailedException} unless all are confirmed. */
  public <R extends @Nullable Object> List<Run<R>> submitMany(Collection<? extends NewJob<? extends R>> jobs) {
    return client.submitMany(jobs);
  }

  /** Sends a message at once to the live run of the job's {@link NewJob#taskId task}, and starts the job first if none lives. */
  public <R extends @Nullable Object> Run<R> sendOrStart(NewJob<R> job, String name, Object value) {
    return client.sendOrStart(job, name, value);
  }

  /** The same with an id, which makes the message safe to send again. */
  public <R extends @Nullable Object> Run<R> sendOrStart(NewJob<R> job, String name, Object value, String messageId) {
    return client.sendOrStart(job, name, value, messageId);
  }

  /** Returns the handle of a run from its stored id. It makes no call. {@link Run#as} gives it the result of a type. */
  public Run<String> run(String id) {
    return client.run(id);
  }

  /** Selects the runs of a type, to list, retry or cancel them. */
  public <P, R extends @Nullable Object> RunFilter<P, R> runs(JobType<P, R> type) {
    return client.runs(type);
  }

  /** Selects the runs of all types. Their payloads and results are texts. */
  public RunFilter<String, String> runs() {
    return client.runs(group);
  }

  /** Returns the newest run with a {@link NewJob#taskId}, which may have ended. */
  public Optional<Run<String>> runOfTask(String taskId) {
    return client.runOfTask(group, taskId);
  }

  /** Returns the run that was submitted with a {@link NewJob#requestId}. */
  public Optional<Run<String>> runOfRequest(String requestId) {
    return client.runOfRequest(group, requestId);
  }

  public ScheduleClient schedules() {
    return client.schedules(group);
  }

  public LimitClient limits() {
    return client.limits(group);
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
