package lts;

import java.time.Duration;
import java.util.Objects;
import lts.proto.*;

/** The handle of a run, from {@link Client#run(String)}. It holds only the id, so each method asks the scheduler. */
public final class Run {
  private final Client client;
  private final String id;
  private final boolean isDuplicate;

  Run(Client client, String id, boolean isDuplicate) {
    this.client = client;
    this.id = id;
    this.isDuplicate = isDuplicate;
  }

  /** The id to store. Any process can make a handle from it. */
  public String id() {
    return id;
  }

  /** Whether the submit behind this handle has started nothing, because this run had its task id or request id already. */
  public boolean isDuplicate() {
    return isDuplicate;
  }

  /** Returns state, progress and counts. Throws INSTANCE_NOT_FOUND for an unknown run, also after its retention. */
  public RunInfo info() {
    return new RunInfo(client.find(id));
  }

  public JobState state() {
    return info().state();
  }

  /** Waits for the success. Throws {@link JobFailedException} for any other end, and DEADLINE_PASSED after the timeout. */
  public void await(Duration timeout) {
    client.await(id, timeout);
  }

  /** Waits as {@link #await} does, and returns what the runner has returned. For a list, give the class of an array. */
  public <R> R result(Class<R> type, Duration timeout) {
    var text = client.await(id, timeout).getMessage();
    return new Json(client.codec, true).readResult(text, type, "the result of run " + id);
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
  public Iterable<FeedItem> feed(String after) {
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

  @Override
  public String toString() {
    return "Run[id=" + id + "]";
  }

  private String textOf(Object value) {
    return new Json(client.codec, true).textOf(value, "value");
  }
}
