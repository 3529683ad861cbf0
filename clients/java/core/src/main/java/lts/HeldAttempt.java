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
    SHUTDOWN(ATTEMPT_OUTCOME_INTERRUPTED, "stopped by the shutdown of its worker"),
    RETURNED(ATTEMPT_OUTCOME_INTERRUPTED, "the worker could not begin it");

    final AttemptOutcome outcome;
    final String text;

    Stop(AttemptOutcome outcome, String text) {
      this.outcome = outcome;
      this.text = text;
    }
  }

  final Task task;
  final Failures failures = new Failures();
  final ShortLog shortLog = new ShortLog();
  /** If the task was sent ahead of a free slot, the time at which it goes back. */
  final long beginBy;
  /** The next extension, with the latest progress. */
  volatile ExtendTaskRequest extension;
  /** Time from which the current lease counts. */
  volatile long renewedAt;
  /** Whether the attempt has its thread. */
  volatile boolean isStarted;
  volatile long startedAt;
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

  /** The tries of durable steps that still run after their timeouts. */
  final Set<StepTry> lateSteps = ConcurrentHashMap.newKeySet();

  /** For each batch that waits, the types of its parts. */
  private final Map<Object, Set<String>> waits = new ConcurrentHashMap<>();
  private Thread thread;
  /** Negative until the runner begins. */
  private long beganAt = -1;
  private Stop stop;
  private long stoppedAt;
  private EndTaskRequest end;

  HeldAttempt(Task task, long leasedAt) {
    this.task = task;
    renewedAt = leasedAt;
    beginBy = Time.now() + task.getBeginWithin();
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

  /** Gives the attempt to the calling thread, which must then call {@link #run}. Returns false if it has ended. */
  synchronized boolean claim() {
    if (end != null) return false;
    thread = Thread.currentThread();
    beganAt = Time.now();
    return true;
  }

  /** Returns how long its thread has waited to begin, or 0 after its end. */
  synchronized long carrierWaitMs() {
    if (!isStarted || end != null) return 0;
    return (beganAt < 0 ? Time.now() : beganAt) - startedAt;
  }

  void run(Runner runner, JobContext job) {
    var outcome = Outcomes.of(ATTEMPT_OUTCOME_EXCEPTION, "the error of the runner cannot be described");
    try {
      outcome = Outcomes.perform(runner, job);
    } finally {
      synchronized (this) {
        // An interrupt would close the sockets of the log.
        Thread.interrupted();
        thread = null;
        var advice = job.hasReturned && stop != Stop.CANCELLED ? "; " + Outcomes.DONE_ADVICE : "";
        // A runner that has caught its interrupt looks like one that has finished, or has failed for good.
        finish(stop == null || job.isDone ? outcome : Outcomes.of(stop.outcome, stop.text + advice));
      }
    }
    var kind = end().getOutcome();
    if (end().getEndCause() == EndCause.END_CAUSE_UNKNOWN_MEMBERS)
      Log.write(Level.WARNING, this + " is left to another worker: " + job.payloadError.getMessage());
    else if (kind == ATTEMPT_OUTCOME_EXCEPTION || kind == ATTEMPT_OUTCOME_FAILED || kind == ATTEMPT_OUTCOME_INTERRUPTED)
      Log.write(Level.WARNING, this + " has not succeeded: " + end().getMessage());
  }

  synchronized void stop(Stop reason) {
    if (stop != null || end != null) return;
    stop = reason;
    stoppedAt = Time.now();
    if (thread != null) thread.interrupt();
    else finish(Outcomes.of(reason.outcome, reason.text).setNotBegun(reason.outcome == ATTEMPT_OUTCOME_INTERRUPTED));
  }

  /** Ends the attempt without its runner, if that has ignored its interrupt for so long. 0 means the default. */
  void abandonAfter(long stopWaitMs) {
    long waitMs = stopWaitAfter(task.getJob().getExecutionTimeout(), stopWaitMs);
    var place = new Throwable("the runner is here");
    synchronized (this) {
      // At a shutdown, the job must not go to another worker before this process has ended.
      if (stop == null || stop == Stop.SHUTDOWN || end != null || Time.now() - stoppedAt < waitMs) return;
      place.setStackTrace(thread.getStackTrace());
      finish(Outcomes.of(stop.outcome, stop.text + ", but the runner ignores its interrupt and may still be running"));
      thread.interrupt();
    }
    Log.write(Level.ERROR, this + " ignores its interrupt; its slot goes to another thread\n" + Outcomes.describe(place));
  }

  /** Fails the run if a step has gone on for so long after its timeout. The runner is stopped, so no further step begins. */
  synchronized void failForLateStep(long stopWaitMs) {
    for (var step : lateSteps) {
      long waitMs = stopWaitAfter(step.timeoutMs(), stopWaitMs);
      if (stop != null || end != null || Time.now() - step.timedOutAt < waitMs) continue;
      var text = "step " + step.name + " still runs " + waitMs + " ms after its timeout, so its outcome is unknown";
      stop(Stop.LEASE_LOST);
      finish(Outcomes.of(ATTEMPT_OUTCOME_FAILED, text + "; give its blocking calls a timeout"));
    }
  }

  private static long stopWaitAfter(long timeoutMs, long stopWaitMs) {
    return stopWaitMs > 0 ? stopWaitMs : Math.max(60_000, timeoutMs);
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

  synchronized boolean runsOn(Thread other) {
    return thread == other;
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
    if (beganAt >= 0) outcome.setRanFor(endedAt - beganAt).addAllLogs(shortLog.close());
    if (lastPart != null) outcome.setLastPart(lastPart);
    var hasFailed = outcome.getOutcome() == ATTEMPT_OUTCOME_FAILED || outcome.getOutcome() == ATTEMPT_OUTCOME_EXCEPTION;
    if (endCause != null && hasFailed) outcome.setEndCause(endCause);
    end = outcome.build();
  }
}
