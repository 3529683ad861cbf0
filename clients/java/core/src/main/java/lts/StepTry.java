package lts;

import static lts.proto.AttemptOutcome.*;

import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import lts.proto.*;
import org.jspecify.annotations.Nullable;

/** One try of a durable step. It runs on the thread of its caller, so no compensation can overtake a try that has timed out. */
final class StepTry {
  /** The code of a step that has run, but whose result cannot be stored. */
  static final String UNSTORABLE = "RESULT_UNSTORABLE";
  /** A little more than the JobTracker keeps, so that it marks the text as truncated. */
  private static final int ERROR_LENGTH = 2_100;

  final String name;
  /** Whether the step has called {@link JobContext#markDone}. */
  boolean isMarkedDone;
  volatile long timedOutAt;
  /** What the work has thrown. */
  @Nullable Throwable error;
  private final JobContext job;
  private final Journal journal;
  private final StepOptions options;
  private final Thread thread = Thread.currentThread();
  private boolean isTimedOut;
  private boolean hasEnded;

  StepTry(JobContext job, Journal journal, String name, StepOptions options) {
    this.job = job;
    this.journal = journal;
    this.name = name;
    this.options = options;
  }

  /** Calls the work, and returns the report of its end. Throws if a stop or a cancel may have cut the work short. */
  StepItem.Builder run(JobContext.StepWork<?> work, Type type) {
    var key = journal.keyOf(name);
    job.feed.startOver(name);
    long beganAt = Time.now();
    var timer = new CompletableFuture<Void>();
    if (options.timeoutMs > 0) timer.completeOnTimeout(null, options.timeoutMs, TimeUnit.MILLISECONDS).thenRun(this::timeOut);
    Object result = null;
    try {
      result = work.run(key);
    } catch (Throwable thrown) {
      error = Outcomes.unwrapped(thrown);
    }
    timer.cancel(false);
    var item = StepItem.newBuilder().setName(name).setDuration(Time.now() - beganAt);
    var isLate = end();
    flushFeed();
    if (error == null && (isMarkedDone || job.isMarkedDone && !isLate)) return withResult(item, result, type);
    journal.throwIfStopped();
    if (isLate) return item.setError(options.newFailure().setError(DurableStepError.newBuilder().setCode("STEP_TIMEOUT")
        .setMessage("timed out after " + options.timeoutMs + " ms, the executionTimeout of the step")));
    if (error == null) return withResult(item, result, type);
    journal.throwIfCutOff();
    throwIfCancelled(error);
    return item.setError(failureOf(error));
  }

  long timeoutMs() {
    return options.timeoutMs;
  }

  synchronized boolean hasEnded() {
    return hasEnded;
  }

  private void flushFeed() {
    try {
      job.feed.flush();
    } catch (RuntimeException error) {
      journal.throwIfStopped();
      throw journal.halt(ATTEMPT_OUTCOME_EXCEPTION, "emitted values are lost: " + error.getMessage());
    }
  }

  synchronized void throwIfTimedOut() {
    if (isTimedOut) throw new CancellationException("step " + name + " has passed its timeout");
  }

  private synchronized void timeOut() {
    if (hasEnded) return;
    isTimedOut = true;
    timedOutAt = Time.now();
    job.attempt.lateSteps.add(this);
    thread.interrupt();
  }

  /** Returns whether the try has timed out. Its interrupt must not reach the code after the step. */
  private synchronized boolean end() {
    hasEnded = true;
    job.attempt.lateSteps.remove(this);
    if (isTimedOut) Thread.interrupted();
    return isTimedOut;
  }

  /** The application has cancelled the task of this thread, as after the failure of a sibling. The step uses no try. */
  private void throwIfCancelled(Throwable error) {
    if (job.attempt.runsOn(thread)) return;
    if (!thread.isInterrupted() && Outcomes.findCause(error, InterruptedException.class).isEmpty()) return;
    journal.noteCancelled(name);
    thread.interrupt();
    throw (CancellationException) new CancellationException("the thread of step " + name + " was interrupted").initCause(error);
  }

  private StepItem.Builder withResult(StepItem.Builder item, Object result, Type type) {
    try {
      PendingWork.refuse(result, "result", 0);
      var json = result == null ? "" : ValidText.mended(job.mapper().write(result, type, "result"));
      int bytes = json.getBytes(StandardCharsets.UTF_8).length;
      var stored = StepResult.newBuilder();
      return item.setResult(bytes > Limits.RESULT_BYTES ? stored.setOversizedBytes(bytes) : stored.setJson(json));
    } catch (RuntimeException | StackOverflowError error) {
      var problem = detailsOf(error).setCode(UNSTORABLE);
      problem.setMessage("the step has run, but its result cannot be stored: " + problem.getMessage());
      return item.setError(options.newFailure().setError(problem).setHasRun(true));
    }
  }

  private StepFailure.Builder failureOf(Throwable error) {
    var failure = options.newFailure().setError(detailsOf(error));
    if (error instanceof DoNotRetry) return failure.setOutcome(ATTEMPT_OUTCOME_FAILED);
    if (error instanceof RetryLater later) return failure.setOutcome(ATTEMPT_OUTCOME_LATER).setDelay(later.delayMs);
    if (error instanceof Sleep sleep && sleep.hasLostWrites()) return failure.setError(detailsOf(error).setMessage(Outcomes.LOST_WRITES));
    if (error instanceof Sleep sleep) return failure.setOutcome(ATTEMPT_OUTCOME_SLEEPS).setDelay(sleep.delayMs);
    return failure;
  }

  private static DurableStepError.Builder detailsOf(Throwable error) {
    var type = error.getClass().getName();
    return DurableStepError.newBuilder()
        .setType(type)
        .setMessage(Limits.cut(error.getMessage() == null ? type : error.getMessage(), ERROR_LENGTH))
        .setStack(Limits.cut(Outcomes.describe(error), ERROR_LENGTH));
  }
}
