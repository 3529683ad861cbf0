package lts;

import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import lts.HeldAttempt.Stop;
import lts.proto.SaveCheckpointRequest;

/**
 * The checkpoints of one attempt. A save inside a transaction waits for the commit. A checkpoint also stands for the work before
 * it, so a later save waits for the earlier ones, and is dropped with them.
 */
final class Checkpoints {
  private record Save(long sequence, String value, CompletableFuture<Void> commit) {}

  private static final CompletableFuture<Void> COMMITTED = CompletableFuture.completedFuture(null);
  /** The job types for which this process has warned of a deferred save. */
  private static final Set<String> WARNED_TYPES = ConcurrentHashMap.newKeySet();

  private final HeldAttempt attempt;
  private final Consumer<SaveCheckpointRequest> server;
  /** The saves that wait for a commit, oldest first. */
  private final ArrayDeque<Save> deferred = new ArrayDeque<>();
  /** The newest save that no rollback can drop. */
  private Save settled;
  private long lastSequence;
  /** The newest save that was dropped or could not be stored after its commit, and why. */
  private long lostSequence;
  private String lossReason;
  private long storedSequence;

  Checkpoints(HeldAttempt attempt, Consumer<SaveCheckpointRequest> server) {
    this.attempt = attempt;
    this.server = server;
    settled = new Save(0, attempt.task.getRunState().getCheckpoint(), COMMITTED);
  }

  /** Returns the last value that no rollback has dropped. */
  synchronized String latest() {
    return deferred.isEmpty() ? settled.value : deferred.getLast().value;
  }

  /** Returns the reason if the next attempt would not get the last saved value. */
  synchronized Optional<String> loss() {
    return lostSequence > storedSequence ? Optional.of(lossReason) : Optional.empty();
  }

  void save(String value) {
    var commit = Commits.pending().orElse(COMMITTED);
    if (commit == COMMITTED && !hasDeferred()) saveNow(value);
    else defer(value, commit);
  }

  void saveNow(String value) {
    store(next(value, COMMITTED));
  }

  private void defer(String value, CompletableFuture<Void> commit) {
    if (WARNED_TYPES.add(attempt.task.getJob().getType())) {
      var text = attempt + " saves a checkpoint inside a transaction, so it is stored after the commit and dropped by a rollback;"
          + " for work that this rollback would not undo, such as a mail or an inner REQUIRES_NEW, call job.saveNow(value)";
      Log.write(Level.WARNING, text);
    }
    if (enqueue(value, commit)) commit.whenComplete((none, rollback) -> storeCommitted());
    // Loops rely on their saves to end them, as a call to the scheduler would. The transaction may have committed already.
    if (Thread.currentThread().isInterrupted() || attempt.isOver())
      throw new LtsException("CANCELLED", attempt + " must stop; the checkpoint counts only if its transaction commits", true, null);
  }

  /** Returns false if the value replaces one that waits for the same commit. */
  private synchronized boolean enqueue(String value, CompletableFuture<Void> commit) {
    var replaces = !deferred.isEmpty() && deferred.getLast().commit == commit;
    if (replaces) deferred.removeLast();
    deferred.add(next(value, commit));
    return !replaces;
  }

  /** An error cannot be thrown to the runner, whose transaction has succeeded. */
  private void storeCommitted() {
    var save = settle();
    if (save == null) return;
    try {
      Commits.runUninterrupted(() -> store(save));
    } catch (RuntimeException error) {
      var reason = "the checkpoint of a committed transaction is not stored: " + error.getMessage();
      recordLoss(save, reason);
      Log.write(Level.WARNING, attempt + ": " + reason);
    }
  }

  /** Removes the saves whose transactions have ended. Returns the newest one to store, or null. */
  private synchronized Save settle() {
    if (deferred.stream().anyMatch(Checkpoints::isRolledBack)) {
      recordLoss(deferred.getLast(), "a rollback has dropped its last checkpoint; " + Outcomes.SLEEP_ADVICE);
      while (deferred.stream().anyMatch(Checkpoints::isRolledBack)) deferred.removeLast();
    }
    Save newest = null;
    while (!deferred.isEmpty() && deferred.getFirst().commit.isDone() && !isRolledBack(deferred.getFirst())) newest = deferred.remove();
    if (newest != null) settled = newest;
    return newest;
  }

  /** Waits out an outage for as long as the attempt may run. */
  private void store(Save save) {
    var request = SaveCheckpointRequest.newBuilder()
        .setNodeGroup(attempt.task.getJob().getNodeGroup())
        .setInstanceId(attempt.task.getInstanceId())
        .setFencingToken(attempt.task.getFencingToken())
        .setSequence(save.sequence)
        .setValue(save.value);
    if (attempt.lastPart != null) request.setLastPart(attempt.lastPart);
    while (true) {
      try {
        server.accept(request.build());
        recordStored(save);
        return;
      } catch (LtsException error) {
        if (error.reason().equals("ATTEMPT_OVER")) attempt.stop(Stop.LEASE_LOST);
        if (!error.isTransient() || attempt.mustStop() || Thread.currentThread().isInterrupted()) throw error;
      }
    }
  }

  /** The scheduler ignores a save after a newer one, so older ones need not wait any longer. */
  private synchronized void recordStored(Save save) {
    storedSequence = Math.max(storedSequence, save.sequence);
    deferred.removeIf(older -> older.sequence < save.sequence);
    if (save.sequence > settled.sequence) settled = save;
  }

  private synchronized void recordLoss(Save save, String reason) {
    if (save.sequence < lostSequence) return;
    lostSequence = save.sequence;
    lossReason = reason;
  }

  private synchronized Save next(String value, CompletableFuture<Void> commit) {
    lastSequence++;
    return new Save(lastSequence, value, commit);
  }

  private synchronized boolean hasDeferred() {
    return !deferred.isEmpty();
  }

  private static boolean isRolledBack(Save save) {
    return save.commit.isCompletedExceptionally();
  }
}
