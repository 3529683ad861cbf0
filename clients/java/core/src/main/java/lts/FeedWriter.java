package lts;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import lts.proto.EmitBatch;
import lts.proto.EmitRequest;
import lts.proto.EmitResponse;
import lts.proto.EmittedValue;

/** Sends the values of one attempt. One call is in flight, on a thread that exists while values are unsent. */
final class FeedWriter {
  private static final int VALUE_BYTES = 64 << 10;
  private static final int ATTEMPT_BYTES = 16 << 20;
  private static final int UNSENT_WEIGHT = 1 << 20;
  /** Keeps a call below the 1 MiB that proxies take by default. */
  private static final int CALL_WEIGHT = 512 << 10;

  /** Null in a {@link TestJob}. */
  volatile Function<EmitRequest, EmitResponse> server;
  private final HeldAttempt attempt;
  private final List<EmittedValue> unsent = new ArrayList<>();
  /** The steps whose last try in this attempt has emitted. */
  private final Set<String> shownSteps = new HashSet<>();
  private int unsentWeight;
  private int usedBytes;
  private int storedCount;
  private boolean isClosed;
  /** The reason why values are lost, or null. */
  private RuntimeException error;

  FeedWriter(HeldAttempt attempt) {
    this.attempt = attempt;
  }

  /**
   * Waits only while much is unsent.
   *
   * @param step null outside of steps
   */
  synchronized void add(String json, StepTry step) {
    int bytes = json.getBytes(StandardCharsets.UTF_8).length;
    if (bytes > VALUE_BYTES)
      throw new DoNotRetry("cannot emit a value of " + bytes + " bytes: the limit is 64 KiB of JSON; emit it in pieces");
    if (error != null) throw error;
    if (isClosed) throw new IllegalStateException("cannot emit: the attempt has ended; wait for the thread that emits");
    var value = EmittedValue.newBuilder().setJson(json);
    if (step != null) value.setStep(step.name);
    bytes += value.getStepBytes().size();
    if (usedBytes + bytes > ATTEMPT_BYTES)
      throw new DoNotRetry("cannot emit more than 16 MiB in one attempt; store large output elsewhere, and emit its address");
    usedBytes += bytes;
    if (server == null) return;
    queue(value.setBegins(step != null && shownSteps.add(step.name)).build());
    if (unsentWeight > UNSENT_WEIGHT) flush();
  }

  /** Withdraws the values of an earlier try of a step in this attempt. The JobTracker does so between attempts. */
  synchronized void startOver(String step) {
    if (shownSteps.remove(step) && error == null) queue(EmittedValue.newBuilder().setStep(step).setBegins(true).build());
  }

  private void queue(EmittedValue value) {
    if (unsent.isEmpty()) Thread.ofVirtual().name("lts-feed").start(this::sendAll);
    unsent.add(value);
    unsentWeight += weightOf(value);
  }

  /** Waits until all values so far are stored, and keeps an interrupt for later. Throws the error by which some are lost. */
  synchronized void flush() {
    var isInterrupted = false;
    int last = storedCount + unsent.size();
    while (storedCount < last && error == null) {
      try {
        wait();
      } catch (InterruptedException stop) {
        isInterrupted = true;
      }
    }
    if (isInterrupted) Thread.currentThread().interrupt();
    if (storedCount < last) throw error;
  }

  /** Flushes, and refuses further values. */
  synchronized void close() {
    flush();
    isClosed = true;
  }

  private static int weightOf(EmittedValue value) {
    return value.getSerializedSize() + 100;
  }

  private void sendAll() {
    try {
      for (var batch = nextBatch(); batch != null; batch = nextAfter(batch)) send(batch);
    } catch (RuntimeException failure) {
      synchronized (this) {
        error = failure;
        notifyAll();
      }
    }
  }

  private synchronized EmitBatch nextBatch() {
    if (unsent.isEmpty()) return null;
    var batch = EmitBatch.newBuilder().setInstanceId(attempt.task.getInstanceId()).setFencingToken(attempt.task.getFencingToken());
    for (int i = 0, weight = 0; i < unsent.size() && weight < CALL_WEIGHT; i++) {
      batch.addValues(unsent.get(i));
      weight += weightOf(unsent.get(i));
    }
    return batch.setFirstNumber(storedCount + 1).build();
  }

  private synchronized EmitBatch nextAfter(EmitBatch stored) {
    unsent.subList(0, stored.getValuesCount()).clear();
    storedCount += stored.getValuesCount();
    for (var value : stored.getValuesList()) unsentWeight -= weightOf(value);
    notifyAll();
    return nextBatch();
  }

  /** Waits out an outage for as long as the attempt may run. */
  private void send(EmitBatch batch) {
    var request = EmitRequest.newBuilder().setNodeGroup(attempt.task.getJob().getNodeGroup()).addBatches(batch).build();
    while (true) {
      try {
        var answer = server.apply(request).getAnswers(0);
        if (answer.getReason().isEmpty()) return;
        throw new LtsException(answer.getReason(), answer.getMessage(), false, null);
      } catch (LtsException failure) {
        if (!failure.isTransient() || attempt.mustStop()) throw failure;
      }
    }
  }
}
