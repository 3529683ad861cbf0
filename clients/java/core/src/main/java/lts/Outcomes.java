package lts;

import static lts.proto.AttemptOutcome.*;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.WildcardType;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import lts.proto.AttemptOutcome;
import lts.proto.EndCause;
import lts.proto.EndTaskRequest;

/** Calls a runner, and turns what it returns or throws into an outcome. */
final class Outcomes {
  static final String DONE_ADVICE =
      "the runner has returned after an interrupt; if its work is complete, call job.markDone()";
  static final String SLEEP_ADVICE =
      "throw the Sleep after the transaction or inside @Transactional, and save work outside the database with job.saveNow";
  static final String LOST_WRITES = "the runner cannot sleep, because that has rolled back its transaction;"
      + " throw the Sleep after the transaction or inside @Transactional, or make the transaction read-only";
  /** Causes can form a circle. */
  private static final int MAX_CAUSES = 20;

  private Outcomes() {}

  static EndTaskRequest.Builder perform(Runner runner, JobContext job) {
    var outcome = call(runner, job);
    try {
      job.feed.close();
    } catch (RuntimeException error) {
      if (outcome.getOutcome() == ATTEMPT_OUTCOME_SUCCESS || outcome.getOutcome() == ATTEMPT_OUTCOME_SLEEPS) {
        outcome = of(ATTEMPT_OUTCOME_EXCEPTION, "emitted values are lost: " + error.getMessage());
        job.isDone = false;
        job.hasReturned = false;
      }
    }
    return job.durable == null ? unlessUnread(outcome, job) : job.durable.outcomeOr(outcome);
  }

  /** Unread failed parts also fail a run that sleeps, because its next attempt may skip their batch. */
  private static EndTaskRequest.Builder unlessUnread(EndTaskRequest.Builder end, JobContext job) {
    var goesOn = end.getOutcome() == ATTEMPT_OUTCOME_SLEEPS || end.getOutcome() == ATTEMPT_OUTCOME_SUCCESS && job.isDone;
    return job.attempt.failures.error().filter(error -> goesOn).map(error -> of(ATTEMPT_OUTCOME_FAILED, error)).orElse(end);
  }

  private static EndTaskRequest.Builder call(Runner runner, JobContext job) {
    try {
      JobContext.CURRENT.set(job);
      var result = awaited(runner.run(job), job);
      if (result instanceof Throwable error) return ofError(error, job);
      job.awaitEarlierParts();
      job.hasReturned = true;
      job.isDone = job.isMarkedDone || !job.attempt.mustStop();
      return ofResult(result, job);
    } catch (Throwable error) {
      if (job.payloadError instanceof Payloads.UnknownMembers unknown)
        return of(ATTEMPT_OUTCOME_FAILED, unknown.paths).setEndCause(EndCause.END_CAUSE_UNKNOWN_MEMBERS);
      var end = ofError(error, job);
      return error == job.payloadError ? end.setEndCause(EndCause.END_CAUSE_UNREADABLE_PAYLOAD) : end;
    } finally {
      JobContext.CURRENT.remove();
    }
  }

  /** Returns the value of a future, or any other result as it is. */
  static Object awaited(Object result, JobContext job) throws Exception {
    try {
      while (result instanceof Future || result instanceof CompletionStage)
        result = await(result instanceof CompletionStage<?> stage ? stage.toCompletableFuture() : (Future<?>) result, job);
      return result;
    } catch (ExecutionException error) {
      throw error.getCause() instanceof Exception cause ? cause : error;
    }
  }

  static EndTaskRequest.Builder of(AttemptOutcome outcome, String message) {
    return EndTaskRequest.newBuilder().setOutcome(outcome).setMessage(Limits.cut(message, Limits.TEXT_LENGTH));
  }

  /** Returns the error of a future, or any other error as it is. */
  static Throwable unwrapped(Throwable error) {
    var isWrapper = error instanceof ExecutionException || error instanceof CompletionException;
    return isWrapper && error.getCause() != null ? unwrapped(error.getCause()) : error;
  }

  /** Looks for a class among an error and its causes. */
  static <T> Optional<T> findCause(Throwable error, Class<T> type) {
    var causes = Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    return causes.filter(type::isInstance).findFirst().map(type::cast);
  }

  static String describe(Throwable error) {
    try {
      var text = new StringWriter();
      error.printStackTrace(new PrintWriter(text));
      return text.toString();
    } catch (Throwable unprintable) {
      return error.getClass().getName();
    }
  }

  /**
   * A cancel of a future hides that its code still runs, and discards its result. Only a FutureTask passes an interrupt on
   * in return, so it is cancelled if that cannot cause another attempt.
   */
  private static Object await(Future<?> future, JobContext job) throws ExecutionException {
    while (true) {
      try {
        return future.get();
      } catch (InterruptedException stop) {
        if (future instanceof FutureTask && job.attempt.isGivenUp()) future.cancel(true);
      }
    }
  }

  private static EndTaskRequest.Builder ofResult(Object result, JobContext job) {
    if (result == null) return of(ATTEMPT_OUTCOME_SUCCESS, "");
    try {
      PendingWork.refuse(result, "result", 0);
      var written = result instanceof CharSequence ? result.toString() : job.mapper().write(result, job.resultType, "result");
      var text = ValidText.mended(written);
      int bytes = text.getBytes(StandardCharsets.UTF_8).length;
      var end = of(ATTEMPT_OUTCOME_SUCCESS, "");
      return bytes > Limits.RESULT_BYTES ? end.setOversizedBytes(bytes) : end.setResult(text);
    } catch (DoNotRetry pending) {
      return ofError(pending, job);
    } catch (RuntimeException | StackOverflowError error) {
      if (job.resultType != Object.class && !(job.resultType instanceof WildcardType))
        return of(ATTEMPT_OUTCOME_FAILED, "the runner has done its work, but its result cannot be stored: " + error);
      // An undeclared result may be an accident. toString() is no substitute: it may show members that the mapper hides.
      warn(job, "the result is not stored: " + error);
      return of(ATTEMPT_OUTCOME_SUCCESS, "");
    }
  }

  private static EndTaskRequest.Builder ofError(Throwable thrown, JobContext job) {
    var error = unwrapped(thrown);
    if (error instanceof StepFailedException failed) return of(ATTEMPT_OUTCOME_FAILED, failed.describe());
    if (error instanceof DoNotRetry || error instanceof PartFailedException) return of(ATTEMPT_OUTCOME_FAILED, error.getMessage());
    if (error instanceof RetryLater later) return of(ATTEMPT_OUTCOME_LATER, later.getMessage()).setDelay(later.delayMs);
    if (error instanceof Sleep sleep) return ofSleep(sleep, job);
    return of(ATTEMPT_OUTCOME_EXCEPTION, describe(error));
  }

  /** A sleep uses no retry, so without its checkpoint the run would repeat the same work for ever. */
  private static EndTaskRequest.Builder ofSleep(Sleep sleep, JobContext job) {
    var loss = job.checkpoints.loss();
    if (loss.isPresent()) return of(ATTEMPT_OUTCOME_EXCEPTION, "the runner cannot sleep, because " + loss.get());
    if (sleep.hasLostWrites()) return of(ATTEMPT_OUTCOME_EXCEPTION, LOST_WRITES);
    return of(ATTEMPT_OUTCOME_SLEEPS, sleep.getMessage()).setDelay(sleep.delayMs);
  }

  private static void warn(JobContext job, String text) {
    job.warn(text);
    Log.write(System.Logger.Level.WARNING, job.attempt + ": " + text);
  }
}
