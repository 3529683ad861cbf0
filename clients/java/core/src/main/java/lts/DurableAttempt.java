package lts;

import static lts.proto.AttemptOutcome.*;
import static lts.proto.DurableStepState.*;

import com.google.gson.JsonParser;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import lts.proto.*;

/** One attempt of a durable run. Its code begins from the top, and gets the stored ends of the steps that earlier attempts have run. */
final class DurableAttempt {
  private static final String BATCH_PREFIX = "runParts #";

  volatile StepOptions defaults = StepOptions.NONE;
  private final JobContext job;
  private final Journal journal;
  private final ThreadLocal<StepTry> currentTry = new ThreadLocal<>();
  /** Number of the calls of runParts for each batch. */
  private final Map<String, Integer> batchCalls = new ConcurrentHashMap<>();
  /** Names of the calls that have begun and not ended. */
  private final List<String> openCalls = new ArrayList<>();
  private volatile boolean hasCodeEnded;

  DurableAttempt(JobContext job, Journal journal) {
    this.job = job;
    this.journal = journal;
  }

  /** Returns a runner whose code may call steps. */
  static Runner runnerOf(Runner code) {
    return job -> {
      job.durable = new DurableAttempt(job, job.newJournal.get());
      return job.durable.run(code);
    };
  }

  /** Runs the code. What it throws after a halt is meant for hooks; the outcome is that of {@link #outcomeOr}. */
  Object run(Runner code) throws Exception {
    try {
      journal.open();
      var result = runToEnd(code);
      if (journal.ending() == null) return result;
    } catch (Throwable error) {
      if (journal.ending() == null) throw error;
    } finally {
      hasCodeEnded = true;
    }
    var ending = journal.ending();
    if (ending.getOutcome() == ATTEMPT_OUTCOME_FAILED) throw new DoNotRetry(ending.getMessage());
    if (ending.getOutcome() == ATTEMPT_OUTCOME_EXCEPTION) throw new IllegalStateException(ending.getMessage());
    throw new RunSuspended(ending.getMessage());
  }

  /** Returns the outcome of a halted attempt, whatever its code and its hooks have made of the suspension. */
  EndTaskRequest.Builder outcomeOr(EndTaskRequest.Builder ofCode) {
    var ending = journal.ending();
    if (ending == null) return ofCode;
    // The ending has taken account of any stop that has cut a step short.
    job.isDone = true;
    var outcome = Outcomes.of(ending.getOutcome(), ending.getMessage()).setRetryAt(ending.getRetryAt());
    return ending.getEndCauseValue() == 0 ? outcome : outcome.setEndCause(ending.getEndCause());
  }

  <T> T step(String givenName, Type type, StepOptions options, JobContext.StepWork<?> work) {
    var name = Journal.sendable(givenName);
    return within(name, () -> {
      var step = journal.begin(name);
      if (step.getState() != DURABLE_STEP_STATE_MAY_RUN) return decode(name, unlessFailed(step).getResult(), type);
      var settings = options.orElse(defaults);
      var stepTry = new StepTry(job, journal, name, settings);
      var report = tryOnce(stepTry, work, type);
      try {
        unlessFailed(journal.record(report.setUndoes(settings.undoes)));
      } catch (StepFailedException failed) {
        throw (StepFailedException) failed.initCause(stepTry.error);
      }
      return decode(name, report.getResult().getJson(), type);
    });
  }

  /** Returns nothing after a sleep or a timeout. */
  Optional<Received> await(String givenName, StepWait.Builder wait) {
    var name = Journal.sendable(givenName);
    var step = within(name, () -> unlessFailed(journal.await(name, wait)));
    return step.hasReceived() ? Optional.of(new Received(step.getReceived(), job.mapper())) : Optional.empty();
  }

  /**
   * Runs a batch in each attempt, since the JobTracker knows its parts and their results. Its step stores only the number of failed
   * parts, so that a retry knows which steps have followed them.
   */
  <R> EndedParts<R> runParts(String batch, Supplier<EndedParts<R>> run) {
    var name = JobChecks.isName(batch) ? nextStepOf(batch) : Journal.sendable(batch);
    return within(name, () -> {
      var step = unlessFailed(journal.begin(name));
      var ended = runBatch(run);
      if (step.getState() == DURABLE_STEP_STATE_MAY_RUN) recordBatch(name, batch, ended);
      else if (ended.end.getFailed() > 0 && JsonParser.parseString(step.getResult()).getAsJsonObject().get("failed").getAsInt() == 0) {
        // The replay has given further parts.
        var later = name + " (later)";
        if (unlessFailed(journal.begin(later)).getState() == DURABLE_STEP_STATE_MAY_RUN) recordBatch(later, batch, ended);
      }
      return ended;
    });
  }

  RunSuspended refuse(String message) {
    return journal.refuse(message);
  }

  /** The try that runs on this thread, or null. */
  StepTry currentTry() {
    return currentTry.get();
  }

  /** Whether an earlier attempt has run the present code of this thread. */
  boolean isReplaying() {
    return journal.isReplaying() && !hasCodeEnded && currentTry() == null;
  }

  private Object runToEnd(Runner code) throws Exception {
    Object result;
    try {
      result = Outcomes.awaited(code.run(job), job);
    } catch (Throwable error) {
      end(error);
      throw error;
    }
    end(result instanceof Throwable error ? error : null);
    return result;
  }

  /** Awaits the steps that other threads still run, and reports the end of the code. {@code error} is null after a success. */
  private void end(Throwable error) {
    var unfinished = closeCalls();
    if (journal.ending() != null) return;
    if (error == null && !unfinished.isEmpty())
      throw refuse("the runner returned before the end of step " + String.join(", ", unfinished) + "; wait for each step");
    if (error == null) journal.recordSuccess();
    else if (!(Outcomes.unwrapped(error) instanceof Sleep) && !job.attempt.mustStop())
      journal.recordFailure(Outcomes.findCause(error, StepFailedException.class).map(StepFailedException::step).orElse(""));
  }

  /** Refuses further calls, and waits for the open ones. Returns their names. */
  private List<String> closeCalls() {
    var unfinished = new ArrayList<String>();
    var wasInterrupted = false;
    synchronized (openCalls) {
      hasCodeEnded = true;
      unfinished.addAll(openCalls);
      while (!openCalls.isEmpty()) {
        try {
          openCalls.wait();
        } catch (InterruptedException stop) {
          wasInterrupted = true;
        }
      }
    }
    if (wasInterrupted) Thread.currentThread().interrupt();
    return unfinished;
  }

  /** Makes a call of the code, if that is allowed here. The attempt does not end before the call does. */
  private <T> T within(String name, Supplier<T> call) {
    synchronized (openCalls) {
      if (hasCodeEnded) throw new RunSuspended(name + " is called after the end of its runner; wait for each step");
      openCalls.add(name);
    }
    try {
      journal.throwIfHalted();
      if (currentTry() != null)
        throw refuse(name + " is called inside step " + currentTry().name + "; call steps, sleeps, waits and runParts outside of steps");
      if (Commits.pending().isPresent())
        throw refuse(name + " is called inside a transaction, whose rollback would undo the work of stored steps;"
            + " remove @Transactional from the durable runner, and call a @Transactional method of another bean inside a step");
      journal.recordCancelled();
      return call.get();
    } finally {
      synchronized (openCalls) {
        openCalls.remove(name);
        openCalls.notifyAll();
      }
    }
  }

  private StepItem.Builder tryOnce(StepTry step, JobContext.StepWork<?> work, Type type) {
    currentTry.set(step);
    try {
      var report = step.run(work, type);
      if (report.hasError() && report.getError().getOutcome() != ATTEMPT_OUTCOME_SLEEPS)
        job.warn("step " + step.name + ": " + report.getError().getError().getMessage());
      return report;
    } finally {
      currentTry.remove();
    }
  }

  /** The step has succeeded, so an unreadable result must not reach a catch that would compensate. */
  private <T> T decode(String name, String json, Type type) {
    try {
      return type == Void.class ? null : job.mapper().read(json, type);
    } catch (RuntimeException error) {
      throw journal.halt(ATTEMPT_OUTCOME_EXCEPTION, "the stored result of step " + name + " cannot be read as " + type.getTypeName()
          + "; change that type so that it can: " + error.getMessage());
    }
  }

  private String nextStepOf(String batch) {
    int count = batchCalls.merge(batch, 1, Integer::sum);
    // Without quotes, the batch "mails (2)" would pass for the second call of "mails".
    var needsQuotes = batch.contains("\"") || batch.contains("(");
    var quoted = needsQuotes ? '"' + batch.replace("\\", "\\\\").replace("\"", "\\\"") + '"' : batch;
    return BATCH_PREFIX + quoted + (count > 1 ? " (" + count + ")" : "");
  }

  /** A stop ends the wait for parts with an exception, which must not look like a failure. */
  private <R> EndedParts<R> runBatch(Supplier<EndedParts<R>> run) {
    try {
      return run.get();
    } catch (RuntimeException error) {
      journal.throwIfStopped();
      throw error;
    }
  }

  private void recordBatch(String name, String batch, EndedParts<?> ended) {
    var result = StepResult.newBuilder().setJson("{\"failed\":" + ended.end.getFailed() + "}");
    var unread = job.attempt.failures.isUnread(batch) ? batch : "";
    unlessFailed(journal.record(StepItem.newBuilder().setName(name).setResult(result).setUnreadBatch(unread)));
  }

  private DurableStep unlessFailed(DurableStep step) {
    if (step.getState() != DURABLE_STEP_STATE_FAILED) return step;
    journal.throwIfHalted();
    // The work is done, so no catch may undo it.
    if (step.getError().getCode().equals(StepTry.UNSTORABLE))
      throw refuse("step " + step.getName() + " failed: " + step.getError().getMessage());
    throw new StepFailedException(step.getName(), step.getError());
  }
}
