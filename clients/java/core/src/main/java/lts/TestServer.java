package lts;

import com.google.gson.JsonObject;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import lts.proto.*;
import org.jspecify.annotations.Nullable;

/**
 * A real scheduler for tests, with an empty store and a time that moves only when the test says so. It starts the program
 * {@code lts test-server}, from the variable LTS_BIN or else from the PATH. With Spring Boot, use {@code @LtsTest}.
 */
public final class TestServer implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofMinutes(1);
  private static final long CHECK_MS = 10;

  private final TestProcess process = new TestProcess();
  private final Client own = new Client(process.gateway).withTimeout(CONNECT_TIMEOUT).withClock(process.clock);
  /** The clients whose workers and receivers the time waits for. */
  private final List<Client> clients = new CopyOnWriteArrayList<>(List.of(own));
  private final Queue<RuntimeException> refusals = new ConcurrentLinkedQueue<>();
  private volatile long busyTimeoutMs = 10_000;
  private volatile Runnable beforeJobsRun = () -> {};

  private TestServer() {}

  public static TestServer start() {
    return new TestServer();
  }

  /** A client on the time of the test. It is closed with the server, and so are its workers. */
  public Client client() {
    return own;
  }

  /** Returns a client of the {@link #gateway} on the time of the test, whose workers and receivers that time waits for. */
  public Client attach(Client client) {
    clients.add(client);
    return client.withClock(process.clock);
  }

  /** host:port of the gateway. */
  public String gateway() {
    return process.gateway;
  }

  /** URL of the gateway's JSON API. */
  public String httpUrl() {
    return process.httpUrl;
  }

  public Instant now() {
    return process.clock.instant();
  }

  /** The time of the test, for the code of the application. */
  public Clock clock() {
    return process.clock;
  }

  /** Sets the real time for which a runner or a listener may keep the test waiting. Default 10 s. */
  public TestServer busyTimeout(Duration timeout) {
    busyTimeoutMs = Limits.millis("timeout", timeout);
    return this;
  }

  /** Waits until all jobs that are due have run, and their results are handled. Throws DEADLINE_PASSED if a runner stays busy. */
  public void settle() {
    do {
      play("settle", new JsonObject());
    } while (awaitResults());
  }

  /** Moves the time, and runs each job at its due time on the way. */
  public void advance(Duration length) {
    advanceTo(now().plus(length));
  }

  public void advanceTo(Instant time) {
    settle();
    var request = new JsonObject();
    request.addProperty("to", time.toEpochMilli());
    play("advance", request);
    if (awaitResults()) settle();
  }

  /** Moves the time without waiting for runners, as for the test of a timeout. Zero only starts the jobs that are due. */
  public void advanceWhileRunning(Duration length) {
    var request = new JsonObject();
    request.addProperty("to", now().plus(length).toEpochMilli());
    request.addProperty("while_running", true);
    play("advance", request);
  }

  /** Replaces the scheduler by an empty one at the present time. Close your workers first. */
  public void reset() {
    reset(null, null);
  }

  /**
   * Replaces the scheduler by an empty one. Close your workers first.
   *
   * @param now its time, or null for the present one
   * @param outbox URL of a database whose table lts_submit it relays, or null
   */
  public void reset(@Nullable Instant now, @Nullable String outbox) {
    var request = new JsonObject();
    if (now != null) request.addProperty("now", now.toEpochMilli());
    if (outbox != null) request.addProperty("outbox", outbox);
    process.call("reset", request);
    refusals.clear();
    clients.forEach(client -> client.gateways.storedJobs.clear());
  }

  /** Takes the place of the table lts_submit: submits the job after this commit. A refusal of the job fails the next settle. */
  <R> Run<R> submitAfter(CompletionStage<?> commit, Client client, NewJob<R> job) {
    var request = SubmitJobRequest.newBuilder().setJob(client.buildChecked(job)).build();
    commit.thenRun(() -> {
      try {
        Commits.runUninterrupted(() -> own.call(JobServiceGrpc.getSubmitJobMethod(), request));
      } catch (LtsException error) {
        refusals.add(new IllegalStateException("the relay would refuse " + job + ": " + error.getMessage(), error));
      }
    });
    return new Run<>(client, request.getJob().getInstanceId(), job);
  }

  /** Sets what each settle and advance does first, such as starting a worker. */
  void beforeJobsRun(Runnable action) {
    beforeJobsRun = action;
  }

  @Override
  public void close() {
    try {
      own.close();
    } finally {
      process.close();
    }
  }

  private void play(String call, JsonObject request) {
    beforeJobsRun.run();
    waitUntil(this::areWorkersConnected, CONNECT_TIMEOUT.toMillis(), "a worker has not connected");
    request.addProperty("busy_timeout_ms", busyTimeoutMs);
    process.call(call, request);
    var refusal = refusals.poll();
    if (refusal != null) throw refusal;
  }

  /** The server waits only for workers that have called it. */
  private boolean areWorkersConnected() {
    var expected = clients.stream().flatMap(client -> client.workers.stream()).filter(Worker::isOpen).map(Worker::nodeId).toList();
    if (expected.isEmpty()) return true;
    var nodes = own.call(AdminServiceGrpc.getListNodesMethod(), ListNodesRequest.getDefaultInstance()).getNodesList();
    return nodes.stream().map(Node::getNodeId).toList().containsAll(expected);
  }

  /** Returns whether it had to wait, so that a listener may have submitted further jobs. */
  private boolean awaitResults() {
    var receivers = clients.stream().flatMap(client -> client.gateways.receivers.stream()).distinct().toList();
    if (receivers.isEmpty()) return false;
    waitUntil(() -> areResultsHandled(receivers), busyTimeoutMs, "a result is still being handled");
    var hasHandled = false;
    for (var receiver : receivers) hasHandled |= receiver.hasHandled.getAndSet(false);
    return hasHandled;
  }

  /** A result whose listener has thrown stays in the queue until its next delivery. */
  private boolean areResultsHandled(List<ResultReceiver> receivers) {
    for (var queue : own.call(AdminServiceGrpc.getListQueuesMethod(), ListQueuesRequest.getDefaultInstance()).getQueuesList()) {
      var ofGroup = receivers.stream().filter(receiver -> receiver.group().equals(queue.getNodeGroup())).toList();
      if (!ofGroup.isEmpty() && queue.getFeedback() > ofGroup.stream().mapToInt(ResultReceiver::failedCount).sum()) return false;
    }
    return true;
  }

  private static void waitUntil(BooleanSupplier isReached, long timeoutMs, String problem) {
    long until = Time.now() + timeoutMs;
    while (!isReached.getAsBoolean()) {
      if (Time.now() > until) throw new LtsException("DEADLINE_PASSED", problem + " after " + timeoutMs + " ms", false, null);
      Client.pause(CHECK_MS);
    }
  }
}
