package lts.spring;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import lts.Client;
import lts.LimitClient;
import lts.NewJob;
import lts.Run;
import lts.ScheduleClient;
import lts.TestServer;
import lts.proto.SubmitResult;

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

  /** Returns the run that was submitted with a {@link NewJob#requestId}. */
  public Optional<Run> runOfRequest(String requestId) {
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
