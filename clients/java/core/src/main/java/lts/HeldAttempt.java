package lts;

import static lts.proto.AttemptOutcome.*;

import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import lts.proto.*;

/** An attempt from its lease to its stored result. Its first stop and its first end count. */
final class HeldAttempt {
  enum Stop {
    CANCELLED(ATTEMPT_OUTCOME_CANCELLED, "stopped by a cancel"),
    TIMEOUT(ATTEMPT_OUTCOME_EXCEPTION, "stopped at its time limit"),
    LEASE_LOST(ATTEMPT_OUTCOME_INTERRUPTED, "stopped because its lease was not renewed"),
    ATTEMPT_OVER(ATTEMPT_OUTCOME_INTERRUPTED, "stopped because the scheduler takes no more parts from it"),
    PARTS_LOST(ATTEMPT_OUTCOME_INTERRUPTED, "stopped because the store has lost its parts"),
    SHUTDOWN(ATTEMPT_OUTCOME_INTERRUPTED, "stopped by the shutdown of its worker");

    final AttemptOutcome outcome;
    final String text;

    Stop(AttemptOutcome outcome, String text) {
      this.outcome = outcome;
      this.text = text;
    }
  }

  final Task task;
  final Failures failures = new Failures();
  /** The next extension, with the latest progress. */
  volatile ExtendTaskRequest extension;
  /** Time from which the current lease counts. */
  volatile long renewedAt;
  /** Whether the executor has got the attempt. */
  volatile boolean isStarted;
  /** Whether the tracker has answered the end. */
  volatile boolean isReleased;
  volatile long endedAt;
  /** Number of calls that have had the end. */
  int tries;
  /** Id of the last part that the attempt has added, or null. */
  volatile String lastPart;
  /** The cause that the tracker has given for a refusal of parts, or null. */
  volatile EndCause endCause;
  /** Whether the attempt has waited for parts. The tracker must be told so in all later extensions. */
  volatile boolean hasWaited;

  /** For each batch that waits, the types of its parts. */
  private final Map<Object, Set<String>> waits = new ConcurrentHashMap<>();
  private RunnerThread thread;
  /** Whether a call on the context has told the runner of the stop. */
  private boolean isStopReported;
  private Stop stop;
  private long stoppedAt;
  private EndTaskRequest end;

  HeldAttempt(Task task, long leasedAt) {
    this.task = task;
    renewedAt = leasedAt;
    extension = name().build();
  }

  ExtendTaskRequest.Builder name() {
    var name = ExtendTaskRequest.newBuilder().setInstanceId(task.getInstanceId()).setWaiting(hasWaited);
    return name.setAttempt(task.getAttempt()).setFencingToken(task.getFencingToken());
  }

  /** Gives up the slot until {@link #endWait}. Returns false if this batch waits already. */
  boolean beginWait(Object batch, Set<String> types) {
    return waits.put(batch, types) == null;
  }

  void endWait(Object batch) {
    waits.remove(batch);
  }

  boolean isWaiting() {
    return !waits.isEmpty();
  }

  Stream<String> awaitedTypes() {
    return waits.values().stream().flatMap(Set::stream);
  }

  String type() {
    return JobType.nameOf(task.getJob().getType());
  }

  void run(Runner runner, JobContext job) {
    synchronized (this) {
      if (end != null) return;
      thread = (RunnerThread) Thread.currentThread();
    }
    var outcome = Outcomes.of(ATTEMPT_OUTCOME_EXCEPTION, "the error of the runner cannot be described");
    try {
      outcome = Outcomes.perform(runner, job);
      warnOfMissingRetries(outcome.getOutcome(), job);
    } finally {
      synchronized (this) {
        thread.reset();
        thread = null;
        var advice = job.hasReturned && stop != Stop.CANCELLED ? "; " + Outcomes.DONE_ADVICE : "";
        // A runner that has caught its interrupt looks like one that has finished, or has failed for good.
        finish(stop == null || job.isDone ? outcome : Outcomes.of(stop.outcome, stop.text + advice));
      }
    }
    var kind = end().getOutcome();
    if (kind == ATTEMPT_OUTCOME_EXCEPTION || kind == ATTEMPT_OUTCOME_FAILED || kind == ATTEMPT_OUTCOME_INTERRUPTED)
      Log.write(Level.WARNING, this + " has not succeeded: " + end().getMessage());
  }

  private void warnOfMissingRetries(AttemptOutcome ofRunner, JobContext job) {
    if (job.declaredRetries == 0 || task.getJob().getMaxRetryTimes() > 0) return;
    AttemptOutcome kind;
    synchronized (this) {
      kind = stop == null || job.isDone ? ofRunner : stop.outcome;
    }
    if (kind == ATTEMPT_OUTCOME_EXCEPTION || kind == ATTEMPT_OUTCOME_LATER)
      job.log(LogLevel.LOG_LEVEL_WARN, "this job has no retries, although its type declares " + job.declaredRetries
          + "; to get them, make the job with job() of the JobType, or give it max_retry_times");
  }

  synchronized void stop(Stop reason) {
    if (stop != null || end != null) return;
    stop = reason;
    stoppedAt = Time.now();
    if (thread != null) thread.interruptAttempt();
    else finish(Outcomes.of(reason.outcome, reason.text).setNotBegun(reason.outcome == ATTEMPT_OUTCOME_INTERRUPTED));
  }

  /** Ends the attempt without its runner, if that has ignored its interrupt for so long. 0 means the default. */
  void abandonAfter(long stopWaitMs) {
    long waitMs = stopWaitMs > 0 ? stopWaitMs : Math.max(60_000, task.getJob().getExecutionTimeout());
    var place = new Throwable("the runner is here");
    synchronized (this) {
      // At a shutdown, the job must not go to another worker before this process has ended.
      if (stop == null || stop == Stop.SHUTDOWN || end != null || Time.now() - stoppedAt < waitMs) return;
      place.setStackTrace(thread.getStackTrace());
      finish(Outcomes.of(stop.outcome, stop.text + ", but the runner ignores its interrupt and may still be running"));
      thread.interruptAttempt();
    }
    Log.write(Level.ERROR, this + " ignores its interrupt; its slot goes to another thread\n" + Outcomes.describe(place));
  }

  /** Whether the runner can no longer prevent another attempt by finishing its work. */
  synchronized boolean isGivenUp() {
    return end != null || stop == Stop.CANCELLED || stop == Stop.LEASE_LOST;
  }

  /** Whether the scheduler no longer takes this attempt's checkpoints. */
  synchronized boolean isOver() {
    return end != null || stop == Stop.LEASE_LOST;
  }

  synchronized boolean mustStop() {
    return stop != null || end != null;
  }

  /** Returns {@link #mustStop} to a caller that tells the runner, which has then noticed the stop. */
  synchronized boolean reportStop() {
    isStopReported = mustStop();
    return isStopReported;
  }

  synchronized boolean isStopReported() {
    return isStopReported;
  }

  /** Whether the running runner has learned of a stop, from its thread or its context. */
  synchronized boolean hasNoticedStop() {
    return isStopReported || thread.hasNoticedInterrupt();
  }

  synchronized Stop stopReason() {
    return stop;
  }

  /** Returns null before the end. */
  synchronized EndTaskRequest end() {
    return end;
  }

  @Override
  public String toString() {
    return "attempt " + task.getAttempt() + " of run " + task.getInstanceId() + " (" + task.getJob().getType() + ")";
  }

  private void finish(EndTaskRequest.Builder outcome) {
    if (end != null) return;
    endedAt = Time.now();
    outcome.setInstanceId(task.getInstanceId()).setAttempt(task.getAttempt()).setFencingToken(task.getFencingToken());
    if (lastPart != null) outcome.setLastPart(lastPart);
    var hasFailed = outcome.getOutcome() == ATTEMPT_OUTCOME_FAILED || outcome.getOutcome() == ATTEMPT_OUTCOME_EXCEPTION;
    if (endCause != null && hasFailed) outcome.setEndCause(endCause);
    end = outcome.build();
  }
}
