package lts;

import java.lang.System.Logger.Level;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import lts.proto.*;
import org.jspecify.annotations.Nullable;

/**
 * The handle of a run, from a submit or from {@link Client#run(String)}. It holds no state, so each method asks the scheduler.
 *
 * @param <R> its result, which is the stored text for a run without a {@link JobType}
 */
public final class Run<R extends @Nullable Object> {
  private final Client client;
  private final String id;
  /** The name of the job type whose result the run must have, or empty if any will do. */
  private final String type;
  private final Type resultType;
  private final SubmitResult submitted;

  Run(Client client, String id, NewJob<? extends R> model) {
    this(client, SubmitResult.newBuilder().setInstanceId(id).build(), model);
  }

  Run(Client client, SubmitResult submitted, NewJob<? extends R> model) {
    this.client = client;
    this.submitted = submitted;
    resultType = model.resultType;
    type = model.fields().getType();
    id = isIgnored() ? submitted.getExistingInstanceId() : submitted.getInstanceId();
  }

  /** Returns a handle with the result of this type. For a workflow, give the type of its last step. */
  public <T extends @Nullable Object> Run<T> as(JobType<?, T> type) {
    return new Run<>(client, submitted, type.template);
  }

  /** The id to store. Any process can make a handle from it. */
  public String id() {
    return id;
  }

  /** Whether the submit behind this handle has started nothing, because this run had its task id or request id already. */
  public boolean isDuplicate() {
    return isIgnored() || submitted.getResent();
  }

  /** Whether the submit has only reached the disk of a gateway, which sends the job on when a JobTracker is back. */
  public boolean isStoredLocally() {
    return submitted.getOutcome() == SubmitOutcome.SUBMIT_OUTCOME_STORED_LOCALLY;
  }

  private boolean isIgnored() {
    return submitted.getOutcome() == SubmitOutcome.SUBMIT_OUTCOME_DUPLICATE_IGNORED;
  }

  /** Returns state, progress and counts. Throws INSTANCE_NOT_FOUND for an unknown run, also after its retention. */
  public RunInfo info() {
    return RunInfo.of(client.find(id));
  }

  public JobState state() {
    return info().state();
  }

  /** Waits for the success. Throws {@link JobFailedException} for any other end, and DEADLINE_PASSED after the timeout. */
  public void await(Duration timeout) {
    client.await(id, timeout);
  }

  /** Waits as {@link #await} does, and returns what the runner has returned. */
  public R result(Duration timeout) {
    var run = client.await(id, timeout);
    return read(run.getJob().getType(), run.getMessage());
  }

  R read(String storedType, String text) {
    if (!type.isEmpty() && !storedType.equals("lts.workflow")) requireType(storedType, type);
    return client.mapper().readResult(text, resultType, "the result of run " + id);
  }

  /** Reads the payload of the run, which must have this type. */
  public <P> P payload(JobType<P, ?> jobType) {
    var request = GetInstanceRequest.newBuilder().setInstanceId(client.find(id).getInstanceId()).build();
    var run = client.call(AdminServiceGrpc.getGetInstanceMethod(), request).getInstance();
    requireType(run.getJob().getType(), jobType.name());
    return Payloads.read(client.mapper(), run, jobType.payloadClass);
  }

  private void requireType(String stored, String expected) {
    if (!JobType.nameOf(stored).equals(expected))
      throw new IllegalArgumentException("run " + id + " has the type " + JobType.nameOf(stored) + ", not " + expected);
  }

  /** Returns the log of all attempts so far, oldest line first. It is read page by page. */
  public Stream<RunLogLine> logs() {
    var request = ListLogsRequest.newBuilder().setInstanceId(client.find(id).getInstanceId());
    return Pages.of("", token -> client.call(AdminServiceGrpc.getListLogsMethod(), request.setPageToken(token).build()),
        ListLogsResponse::getNextPageToken).flatMap(page -> page.getLinesList().stream()).map(RunLogLine::of);
  }

  /**
   * Runs an ended job again, and returns the new run. That keeps the work which is done, unless this run has succeeded. A second call
   * returns the same new run.
   */
  public Run<R> retry() {
    var run = client.find(id);
    var request = RetryJobsRequest.newBuilder().setNodeGroup(run.getJob().getNodeGroup()).setInstanceId(run.getInstanceId());
    var retried = client.call(JobServiceGrpc.getRetryJobsMethod(), request.build()).getJobs(0);
    if (retried.getOutcome() == RetryOutcome.RETRY_OUTCOME_REJECTED)
      throw new LtsException(retried.getReason(), retried.getMessage(), false, null).about(id);
    return new Run<>(client, submitOf(retried), NewJob.of("", type).returning(resultType));
  }

  /** Returns the outcome of a retry as that of a submit, and logs its warning. */
  static SubmitResult submitOf(RetriedJob retried) {
    var oldId = retried.getInstance().getInstanceId();
    if (!retried.getMessage().isEmpty()) Log.write(Level.WARNING, "retry of run " + oldId + ": " + retried.getMessage());
    var result = SubmitResult.newBuilder().setInstanceId(retried.getNewInstanceId()).setExistingInstanceId(retried.getExistingInstanceId());
    if (retried.getOutcome() == RetryOutcome.RETRY_OUTCOME_DUPLICATE_IGNORED)
      result.setOutcome(SubmitOutcome.SUBMIT_OUTCOME_DUPLICATE_IGNORED);
    return result.setResent(retried.getOutcome() == RetryOutcome.RETRY_OUTCOME_ALREADY_RETRIED).build();
  }

  /** Lets a step of {@link JobStep#approval} in this workflow succeed. The first decision stays. */
  public void approve(String step, String comment) {
    decide(WorkflowChange.WORKFLOW_CHANGE_APPROVE, step, comment);
  }

  /** Lets a step of {@link JobStep#approval} in this workflow fail. */
  public void reject(String step, String comment) {
    decide(WorkflowChange.WORKFLOW_CHANGE_REJECT, step, comment);
  }

  private void decide(WorkflowChange change, String step, String comment) {
    var run = client.find(id);
    var request = ChangeWorkflowRequest.newBuilder().setInstanceId(run.getInstanceId()).setNodeGroup(run.getJob().getNodeGroup());
    client.call(JobServiceGrpc.getChangeWorkflowMethod(), request.setChange(change).setStep(step).setComment(comment).build());
  }

  /** Returns the feed from its start. */
  public Iterable<FeedItem> feed() {
    return feed(null);
  }

  /**
   * Returns what the run emits, in order and each item once. The last item is its end. It also works after the run has ended, and waits
   * through outages until its thread is interrupted.
   *
   * @param after the cursor of the last item that you have, or null
   */
  public Iterable<FeedItem> feed(@Nullable String after) {
    return () -> new FeedReader(client, id, Objects.requireNonNullElse(after, ""));
  }

  /** Cancels the run with its parts, and interrupts its runner. Returns false if it had already ended. */
  public boolean cancel() {
    return cancel(false);
  }

  /** Cancels the run, and lets no handler of {@link Worker#onCancel} or {@link Worker#onFailure} run for it. */
  public boolean cancelWithoutHandlers() {
    return cancel(true);
  }

  private boolean cancel(boolean skipsHandlers) {
    // The id of a duplicate cancels nothing, because the run that absorbed it is another submitter's.
    var reply = client.cancel(client.find(id).getJob().getNodeGroup(), id, skipsHandlers);
    return reply.getOutcome() != CancelOutcome.CANCEL_OUTCOME_ALREADY_ENDED;
  }

  /** Sends a signal without a value. */
  public void signal(String name) {
    signal(name, "");
  }

  /** Sends a signal, which ends a {@link Sleep}. The first value of a name stays. A value that is no text goes as JSON. */
  public void signal(String name, Object value) {
    var request = SignalJobRequest.newBuilder().setName(name).setValue(textOf(value));
    var run = client.find(id);
    request.setInstanceId(run.getInstanceId()).setNodeGroup(run.getJob().getNodeGroup());
    client.call(JobServiceGrpc.getSignalJobMethod(), request.build());
  }

  /** Sends a message to a durable run. A value that is no text goes as JSON. */
  public void send(String name, Object value) {
    send(name, value, NewJob.newId());
  }

  /** Sends a message that is safe to send again: the run ignores a further one with this name and id. */
  public void send(String name, Object value, String messageId) {
    var request = SendMessageRequest.newBuilder().setName(name).setValue(textOf(value)).setMessageId(messageId);
    var run = client.find(id);
    request.setInstanceId(run.getInstanceId()).setNodeGroup(run.getJob().getNodeGroup());
    client.call(JobServiceGrpc.getSendMessageMethod(), request.build());
  }

  /** Handles are equal if they have the same id. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Run<?> that && id.equals(that.id);
  }

  @Override
  public int hashCode() {
    return id.hashCode();
  }

  @Override
  public String toString() {
    return "Run[id=" + id + "]";
  }

  private String textOf(Object value) {
    return client.mapper().textOf(value, "value");
  }
}
