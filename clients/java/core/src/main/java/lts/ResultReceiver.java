package lts;

import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import lts.proto.*;

/**
 * Passes the results of a submit group to a handler, and reconnects until it is closed. See {@link Client#listen}.
 *
 * <p>One thread owns the stream, and takes its frames and the handlers' answers from a queue. It leaves a stream only after
 * the handlers have returned, so the next stream cannot bring a result that is still being handled here.
 */
public final class ResultReceiver implements AutoCloseable {
  /** Number of handlers at a time. No result waits here, because its 30 s for the acknowledgement would run. */
  private static final int SLOTS = 16;
  /** Time without a frame after which the stream is replaced, because its connection may be dead. */
  private static final long SILENCE_MS = 60_000;
  private static final long HANDLER_WAIT_MS = 30_000;
  private static final long LEAVE_MS = 5_000;
  private static final int MAX_FAILED_IDS = 1_000;

  /** Whether a handler has run since a {@link TestServer} has last looked. */
  final AtomicBoolean hasHandled = new AtomicBoolean();
  /** The results whose last delivery has failed, which a {@link TestServer} does not wait for. */
  private final Set<String> failedIds = ConcurrentHashMap.newKeySet();
  private final Gateways gateways;
  private final FeedbackHello hello;
  private final ResultListener listener;
  private final Client client;
  private final ExecutorService executor = Executors.newCachedThreadPool(work -> Session.thread("result", true, work));
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile boolean isClosed;
  private int failures;

  ResultReceiver(Client client, String group, ResultListener listener) {
    gateways = client.gateways;
    this.listener = listener;
    this.client = client;
    hello = FeedbackHello.newBuilder().setSubmitNodeGroup(group).setClientId("java-" + NewJob.newId()).setMaxInFlight(SLOTS).build();
    gateways.receivers.add(this);
    Session.thread("feedback", false, this::run).start();
  }

  /** Takes no more results, and waits up to 30 s for running handlers, whose answers are still delivered. */
  @Override
  public void close() {
    stop().join();
  }

  CompletableFuture<Void> stop() {
    isClosed = true;
    return ended;
  }

  String group() {
    return hello.getSubmitNodeGroup();
  }

  int failedCount() {
    return failedIds.size();
  }

  private void run() {
    while (!isClosed) {
      try {
        if (failures > 0) Thread.sleep(Time.backoff(failures));
        receive();
      } catch (Throwable error) {
        if (failures++ % 30 == 0) Log.write(Level.WARNING, "results of " + hello.getSubmitNodeGroup() + " cannot be received: " + error);
      }
    }
    executor.shutdownNow();
    gateways.receivers.remove(this);
    ended.complete(null);
  }

  /** Serves one stream until it fails, falls silent, or the receiver is closed. */
  private void receive() throws InterruptedException {
    var events = new LinkedBlockingQueue<Object>();
    var over = new CompletableFuture<WatchFeedbackResponse>();
    var call = gateways.open(FeedbackServiceGrpc.getWatchFeedbackMethod(), events::add, over);
    try {
      call.sendMessage(WatchFeedbackRequest.newBuilder().setHello(hello).build());
      long heardAt = Time.now();
      for (int running = 0; ; ) {
        var event = events.poll(100, TimeUnit.MILLISECONDS);
        var isLeaving = isClosed || over.isDone() || Time.now() - heardAt > SILENCE_MS;
        if (event instanceof FeedbackAck ack) {
          running--;
          call.sendMessage(WatchFeedbackRequest.newBuilder().setAck(ack).build());
        } else if (event instanceof WatchFeedbackResponse frame && !isLeaving) {
          heardAt = Time.now();
          failures = 0;
          running += frame.getResultsCount();
          for (var result : frame.getResultsList()) executor.execute(() -> events.add(handle(result)));
        }
        if (isLeaving && (running == 0 || Time.now() - heardAt > HANDLER_WAIT_MS)) break;
      }
      // The gateway ends the stream when the acknowledgements are stored.
      call.halfClose();
      Gateways.await(over.completeOnTimeout(null, LEAVE_MS, TimeUnit.MILLISECONDS));
    } finally {
      call.cancel("the stream has not ended in time", new TimeoutException());
    }
  }

  private FeedbackAck handle(JobResult result) {
    failedIds.remove(result.getFeedbackId());
    hasHandled.set(true);
    try {
      listener.onResult(RunResult.of(result, client));
      return FeedbackAck.newBuilder().addFeedbackIds(result.getFeedbackId()).build();
    } catch (Throwable error) {
      if (failedIds.size() < MAX_FAILED_IDS) failedIds.add(result.getFeedbackId());
      var text = Outcomes.describe(error);
      Log.write(Level.WARNING, "the handler has failed for the result of run " + result.getInstanceId() + ": " + text);
      var failure = FeedbackFailure.newBuilder().setFeedbackId(result.getFeedbackId()).setMessage(Limits.cut(text, 1_024));
      return FeedbackAck.newBuilder().addFailures(failure).build();
    }
  }
}
