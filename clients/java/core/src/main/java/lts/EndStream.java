package lts;

import io.grpc.ClientCall;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import lts.proto.*;

/**
 * Waits for the ends of any number of runs on one WatchEnds stream. One thread owns the stream while it is in use, and adds the
 * open runs to a new one if it breaks. If no stream answers, it is down, and callers must poll until one does.
 */
final class EndStream {
  /** Time without an answering stream after which it counts as down. A proxy for unary calls may never answer. */
  private static final long DOWN_MS = 1_000;
  /** Time without a frame after which a stream is replaced. The server sends one every 15 s. */
  private static final long SILENCE_MS = 35_000;
  private static final long IDLE_MS = 5_000;
  private static final long TICK_MS = 100;
  /** A run without an id. The server refuses it at once, which shows that the stream works. */
  private static final WatchEndsRequest PROBE = WatchEndsRequest.newBuilder().addRuns(AwaitedRun.getDefaultInstance()).build();

  private static final class Wait {
    final AwaitedRun run;
    final CountDownLatch over = new CountDownLatch(1);
    /** Null if the stream has refused the run, or is down. */
    volatile Instance end;
    int callers;

    Wait(AwaitedRun run) {
      this.run = run;
    }
  }

  private final Gateways gateways;
  private final Map<String, Wait> waits = new HashMap<>();
  /** Ids that were added or dropped since the last frame. */
  private final Set<String> changed = new LinkedHashSet<>();
  private boolean hasThread;
  private boolean isDown;
  private boolean isClosed;
  /** Whether the current stream has sent a frame. */
  private boolean hasAnswered;
  /** Time of the last frame, or of the start or break of a stream that had answered. */
  private long heardAt;
  private long usedAt;

  EndStream(Gateways gateways) {
    this.gateways = gateways;
  }

  /** Returns the ended run. Returns null at the deadline, if the stream refuses the run, or if it is down. */
  Instance await(AwaitedRun run, long until) throws InterruptedException {
    var wait = add(run);
    if (wait == null) return null;
    try {
      wait.over.await(until - Time.now(), TimeUnit.MILLISECONDS);
      return wait.end;
    } finally {
      drop(wait);
    }
  }

  synchronized boolean isDown() {
    return isDown;
  }

  synchronized void close() {
    isClosed = true;
    goDown();
  }

  private synchronized Wait add(AwaitedRun run) {
    usedAt = Time.now();
    if (!hasThread && !isClosed) {
      heardAt = usedAt;
      Session.thread("waits", true, this::run).start();
      hasThread = true;
    }
    if (isDown || isClosed) return null;
    var wait = waits.computeIfAbsent(run.getInstanceId(), id -> new Wait(run));
    if (wait.callers == 0) changed.add(run.getInstanceId());
    wait.callers++;
    notifyAll();
    return wait;
  }

  private synchronized void drop(Wait wait) {
    usedAt = Time.now();
    wait.callers--;
    if (wait.callers == 0 && waits.remove(wait.run.getInstanceId(), wait)) changed.add(wait.run.getInstanceId());
  }

  private void run() {
    for (int failures = 0; goesOn(); failures = endStream() ? 0 : failures + 1) {
      try {
        if (failures > 0) Thread.sleep(Time.backoff(failures));
        serve();
      } catch (Throwable error) {
        // The polls of the callers report a lasting error.
        Log.write(Level.DEBUG, "the stream of the waits has failed: " + error);
      }
    }
  }

  /** Serves one stream until it ends, falls silent or is idle. */
  private void serve() throws InterruptedException {
    var over = new CompletableFuture<WatchEndsResponse>();
    long openedAt = Time.now();
    ClientCall<WatchEndsRequest, WatchEndsResponse> call = gateways.open(AdminServiceGrpc.getWatchEndsMethod(), this::take, over);
    try {
      call.sendMessage(PROBE);
      while (!over.isDone() && !isIdle() && !isSilent(openedAt)) {
        var frame = nextFrame();
        if (frame.getRunsCount() + frame.getDroppedIdsCount() > 0) call.sendMessage(frame);
      }
    } finally {
      // After a timeout, the next call gets a new connection.
      call.cancel("the stream is idle or silent", isSilent(openedAt) ? new TimeoutException() : null);
    }
  }

  /** Waits up to one tick for changes. */
  private synchronized WatchEndsRequest nextFrame() throws InterruptedException {
    checkDown();
    if (changed.isEmpty()) wait(TICK_MS);
    var frame = WatchEndsRequest.newBuilder();
    for (var id : changed.stream().limit(Limits.BATCH_ITEMS).toList()) {
      changed.remove(id);
      if (waits.containsKey(id)) frame.addRuns(waits.get(id).run);
      else frame.addDroppedIds(id);
    }
    return frame.build();
  }

  private synchronized void take(WatchEndsResponse frame) {
    heardAt = Time.now();
    hasAnswered = true;
    isDown = false;
    for (var run : frame.getInstancesList()) release(run.getInstanceId(), run);
    for (var refusal : frame.getRefusalsList()) release(refusal.getInstanceId(), null);
  }

  /** Keeps the open runs for the next stream. Returns whether the ended one had answered. */
  private synchronized boolean endStream() {
    var hadAnswered = hasAnswered;
    if (hadAnswered) heardAt = Time.now();
    hasAnswered = false;
    checkDown();
    changed.clear();
    changed.addAll(waits.keySet());
    return hadAnswered;
  }

  private void checkDown() {
    if (!hasAnswered && Time.now() - heardAt > DOWN_MS) goDown();
  }

  private void goDown() {
    isDown = true;
    for (var id : Set.copyOf(waits.keySet())) release(id, null);
  }

  private void release(String id, Instance end) {
    var wait = waits.remove(id);
    if (wait == null) return;
    wait.end = end;
    wait.over.countDown();
  }

  private synchronized boolean goesOn() {
    hasThread = !isIdle();
    return hasThread;
  }

  private synchronized boolean isIdle() {
    return isClosed || waits.isEmpty() && Time.now() - usedAt > IDLE_MS;
  }

  private synchronized boolean isSilent(long openedAt) {
    return Time.now() - Math.max(heardAt, openedAt) > SILENCE_MS;
  }
}
