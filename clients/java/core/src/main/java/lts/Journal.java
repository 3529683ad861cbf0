package lts;

import static lts.proto.AttemptOutcome.*;
import static lts.proto.DurableStepState.*;

import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import lts.HeldAttempt.Stop;
import lts.proto.*;

/**
 * The stored steps of one attempt, and its calls about them. The JobTracker keeps the journal and applies its rules.
 *
 * <p>Once the attempt has an ending, it is halted, and the code can call no further step. After a sleep, the calls that have begun go on
 * to their ends. After any other ending, only the results of running steps are still recorded.
 */
final class Journal {
  /** Time for which a new step lets other threads replay their required steps, before it reports one as skipped. */
  private static final long REPLAY_WAIT_MS = 5_000;

  private final Client client;
  private final HeldAttempt attempt;
  private final String nodeId;
  /** It is held during a call, because an attempt may have only one at a time. */
  private final Object callLock = new Object();
  /** The steps of earlier attempts that the code has not reached. */
  private final Map<String, DurableStep> stored = new HashMap<>();
  /** The names of those that may be compensations. */
  private final Set<String> required = new LinkedHashSet<>();
  private final Set<String> usedNames = new HashSet<>();
  private final Queue<String> cancelled = new ConcurrentLinkedQueue<>();
  private volatile String journalKey;
  private volatile boolean needsBegin;
  private volatile boolean isReplaying;
  private volatile AttemptEnding ending;

  Journal(Client client, HeldAttempt attempt, String nodeId) {
    this.client = client;
    this.attempt = attempt;
    this.nodeId = nodeId;
  }

  /** Reads all stored steps. */
  void open() {
    var task = attempt.task;
    var request = OpenJournalRequest.newBuilder().setNodeGroup(task.getJob().getNodeGroup()).setNodeId(nodeId);
    request.setInstanceId(task.getInstanceId()).setAttempt(task.getAttempt()).setFencingToken(task.getFencingToken());
    do {
      var page = call(TaskServiceGrpc.getOpenJournalMethod(), request.build());
      if (page.hasEnding()) throw halt(page.getEnding());
      page.getStepsList().forEach(this::remember);
      journalKey = page.getJournalKey();
      needsBegin = page.getBeginFirst();
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    throwIfHalted();
  }

  /** Returns the stored end of a step, or the state MAY_RUN. */
  DurableStep begin(String name) {
    var step = reach(name);
    if (hasEnded(step)) return step;
    if (step != null || needsBegin || !JobChecks.isName(name) || !firstRequired().isEmpty())
      return ask(name, StepItem.newBuilder().setBegin(true));
    isReplaying = false;
    return DurableStep.newBuilder().setName(name).setState(DURABLE_STEP_STATE_MAY_RUN).build();
  }

  /** Returns the end of a sleep or wait. */
  DurableStep await(String name, StepWait.Builder wait) {
    var step = reach(name);
    return hasEnded(step) ? step : ask(name, StepItem.newBuilder().setWait(wait));
  }

  /** Sends one report, and returns its answer. Throws if the attempt is halted, unless the step may still run. */
  DurableStep record(StepItem.Builder item) {
    var task = attempt.task;
    var request = RecordStepsRequest.newBuilder().setNodeGroup(task.getJob().getNodeGroup()).setNodeId(nodeId);
    request.setInstanceId(task.getInstanceId()).setAttempt(task.getAttempt()).setFencingToken(task.getFencingToken());
    synchronized (callLock) {
      var isOfDoneWork = item.hasResult() || item.getError().getHasRun();
      if (!isOfDoneWork && isCutOff()) throw suspension();
      request.addItems(item.addAllReadBatches(attempt.failures.takeRead()));
      var reply = call(TaskServiceGrpc.getRecordStepsMethod(), request.build());
      needsBegin = reply.getBeginFirst();
      if (reply.hasEnding()) halt(reply.getEnding());
      if (isCutOff()) throw suspension();
      var answer = reply.getSteps(0);
      if (ending != null && answer.getState() != DURABLE_STEP_STATE_MAY_RUN) throw suspension();
      return answer;
    }
  }

  /** Reports a failure of the code. {@code step} is the step whose error it was, or empty. */
  void recordFailure(String step) {
    record(StepItem.newBuilder().setName(step).setEnd(StepsEnd.newBuilder().setFailed(true)));
  }

  /** Reports a success of the code, if that has skipped a required step, or has got failed parts. */
  void recordSuccess() {
    var skipped = firstRequired();
    if (skipped.isEmpty() && attempt.failures.isEmpty()) return;
    record(StepItem.newBuilder().setUnreached(skipped).setEnd(StepsEnd.getDefaultInstance()));
  }

  /** Returns the idempotency key of a step. */
  String keyOf(String name) {
    try {
      var hash = ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest((journalKey + "/" + name).getBytes(StandardCharsets.UTF_8)));
      long time = UUID.fromString(journalKey).getMostSignificantBits() & ~0xffffL;
      return new UUID(time | 0x7000 | hash.getLong() & 0x0fff, hash.getLong() & -1L >>> 2 | Long.MIN_VALUE).toString();
    } catch (NoSuchAlgorithmException error) {
      throw new IllegalStateException(error);
    }
  }

  /** Whether an earlier attempt has come further than the code is now. */
  boolean isReplaying() {
    return isReplaying;
  }

  /** Returns null unless the attempt is halted. */
  AttemptEnding ending() {
    return ending;
  }

  /** Throws if the attempt is halted. A stop by its worker halts it. */
  void throwIfHalted() {
    if (ending != null) throw suspension();
    throwIfStopped();
  }

  /** Throws if the attempt is halted by anything but a sleep. */
  void throwIfCutOff() {
    if (isCutOff()) throw suspension();
    throwIfStopped();
  }

  /** Notes a step whose thread the application has cancelled. */
  void noteCancelled(String name) {
    cancelled.add(name);
  }

  /** Stores the cancelled steps as failed, so that no replay runs them after the steps that follow, such as a refund. */
  void recordCancelled() {
    for (var name = cancelled.poll(); name != null; name = cancelled.poll()) {
      var error = DurableStepError.newBuilder().setCode("STEP_CANCELLED").setMessage("its caller has cancelled it");
      record(StepItem.newBuilder().setName(name).setError(StepFailure.newBuilder().setOutcome(ATTEMPT_OUTCOME_FAILED).setError(error)));
    }
  }

  /** Halts the attempt if its worker has stopped it. That replaces a sleep, because work may have been cut short. */
  void throwIfStopped() {
    var stop = attempt.stopReason();
    if (stop != null) throw halt(stop.outcome, stop.text);
  }

  /** Fails the run for a mistake of its code, which no catch must handle. */
  RunSuspended refuse(String message) {
    return halt(ATTEMPT_OUTCOME_FAILED, message);
  }

  RunSuspended halt(AttemptOutcome outcome, String message) {
    return halt(AttemptEnding.newBuilder().setOutcome(outcome).setMessage(Limits.cut(message, Limits.TEXT_LENGTH)).build());
  }

  /** Returns a name that the contract can carry. An invalid one stays invalid, so that the JobTracker stores the mistake. */
  static String sendable(String name) {
    var text = name == null ? "" : name;
    var mended = Limits.cut(text, Limits.TEXT_LENGTH);
    return mended.equals(text) ? text : mended + "\0";
  }

  private synchronized RunSuspended halt(AttemptEnding next) {
    var replacesSleep = ending != null && ending.getOutcome() == ATTEMPT_OUTCOME_SLEEPS
        && (next.getOutcome() != ATTEMPT_OUTCOME_SLEEPS || next.getRetryAt() < ending.getRetryAt());
    if (ending == null || replacesSleep) ending = next;
    notifyAll();
    return suspension();
  }

  private boolean isCutOff() {
    return ending != null && ending.getOutcome() != ATTEMPT_OUTCOME_SLEEPS;
  }

  private RunSuspended suspension() {
    return new RunSuspended(ending.getMessage());
  }

  private synchronized void remember(DurableStep step) {
    stored.put(step.getName(), step);
    if (step.getRequired()) required.add(step.getName());
    // The first attempt of a retry has the steps of another run, but a log of its own.
    isReplaying = attempt.task.getAttempt() > 1;
  }

  /** Notes that the code has come to a step. Returns what is stored of it, or null. */
  private synchronized DurableStep reach(String name) {
    if (JobChecks.isName(name) && !usedNames.add(name))
      throw refuse("two steps are named " + name + "; in a loop, add the item to the name");
    return takeStored(name);
  }

  private synchronized DurableStep takeStored(String name) {
    if (required.remove(name) && required.isEmpty()) notifyAll();
    var step = stored.remove(name);
    if (stored.isEmpty()) isReplaying = false;
    return step;
  }

  /** Asks the JobTracker about a step or wait that has no stored end under this name. */
  private DurableStep ask(String name, StepItem.Builder item) {
    var isValid = JobChecks.isName(name);
    if (isValid) awaitReplay();
    // A branch that has not reached its required step before the halt has not skipped it.
    if (firstRequired().isEmpty()) throwIfCutOff();
    else throwIfHalted();
    var answer = record(item.setName(name).setUnreached(firstRequired()));
    // A step with an invalid name is stored under another one.
    if (isValid || takeStored(answer.getName()) == null) isReplaying = false;
    throwIfCutOff();
    return answer;
  }

  /** Parallel branches replay in any order, so a required step may be only moments away. */
  private synchronized void awaitReplay() {
    long until = Time.now() + REPLAY_WAIT_MS;
    try {
      while (!required.isEmpty() && ending == null && Time.now() < until) wait(Math.max(1, until - Time.now()));
    } catch (InterruptedException stop) {
      Thread.currentThread().interrupt();
      throwIfHalted();
      throw new CancellationException("the thread of the step was interrupted");
    }
  }

  private synchronized String firstRequired() {
    return required.isEmpty() ? "" : required.iterator().next();
  }

  private static boolean hasEnded(DurableStep step) {
    return step != null && step.getState() != DURABLE_STEP_STATE_PENDING;
  }

  /** Waits out an outage for as long as the attempt may run. No interrupt drops the call, and any failure halts the attempt. */
  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    var reply = new AtomicReference<R>();
    while (reply.get() == null) {
      try {
        Commits.runUninterrupted(() -> reply.set(client.call(method, request)));
      } catch (RuntimeException error) {
        haltUnlessTransient(error);
      }
    }
    return reply.get();
  }

  private void haltUnlessTransient(RuntimeException error) {
    var refusal = error instanceof LtsException known ? known : null;
    if (refusal != null && refusal.reason().equals("ATTEMPT_OVER")) attempt.stop(Stop.LEASE_LOST);
    throwIfStopped();
    if (refusal == null || !refusal.isTransient())
      throw halt(ATTEMPT_OUTCOME_EXCEPTION, "the steps of the run cannot be read or stored: " + error.getMessage());
  }
}
