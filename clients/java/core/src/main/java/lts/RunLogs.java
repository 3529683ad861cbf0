package lts;

import java.lang.System.Logger.Level;
import java.util.LinkedHashMap;
import java.util.Map;
import lts.proto.*;

/** Sends the log lines of attempts in calls of their own, so that no lease and no result depends on them. */
final class RunLogs {
  private static final int MAX_TOTAL_BYTES = 64 << 20;
  /** Failed calls after which the lines of an attempt are dropped, once its result is stored. */
  private static final int MAX_LATE_FAILURES = 10;

  private final Map<HeldAttempt, LogBacklog> backlogs = new LinkedHashMap<>();
  private final Exchange exchange;
  private int totalBytes;
  /** Shrinks after a failure, because a proxy may have refused the size. */
  private int batchBytes = Limits.BATCH_BYTES;

  RunLogs(Exchange exchange) {
    this.exchange = exchange;
  }

  synchronized void add(HeldAttempt attempt, LogLine line) {
    if (attempt.shortLog.offer(line)) return;
    release(attempt);
    addToBacklog(attempt, line);
  }

  /** Sends the lines that wait for the end of an attempt. */
  synchronized void release(HeldAttempt attempt) {
    attempt.shortLog.close().forEach(line -> addToBacklog(attempt, line));
  }

  private void addToBacklog(HeldAttempt attempt, LogLine line) {
    var backlog = backlogs.computeIfAbsent(attempt, key -> new LogBacklog());
    int before = backlog.bytes;
    backlog.add(line, totalBytes > MAX_TOTAL_BYTES);
    totalBytes += backlog.bytes - before;
    notifyAll();
  }

  synchronized boolean has(HeldAttempt attempt) {
    return backlogs.containsKey(attempt);
  }

  synchronized boolean isEmpty() {
    return backlogs.isEmpty();
  }

  /** Waits for lines, and sends one batch. */
  void send() throws InterruptedException {
    var batch = nextBatch();
    var request = ExchangeTasksRequest.newBuilder().addAllExtends(batch.values());
    try {
      var answers = exchange.call(request, 10_000).getExtendsList();
      var answer = answers.iterator();
      for (var items = batch.entrySet().iterator(); items.hasNext(); ) {
        var item = items.next();
        if (answer.next().getError().getRetryable()) continue;
        remove(item.getKey(), item.getValue().getLogsCount());
        items.remove();
      }
      Exchange.requireAnswered(answers);
      batchBytes = Math.min(Limits.BATCH_BYTES, batchBytes + batchBytes / 8);
    } catch (LtsException error) {
      batchBytes = Math.max(1_024, batchBytes / 4);
      for (var attempt : batch.keySet())
        if (dropsAfterFailure(attempt)) Log.write(Level.WARNING, "log lines of " + attempt + " are dropped: " + error.getMessage());
      throw error;
    }
  }

  private synchronized Map<HeldAttempt, ExtendTaskRequest> nextBatch() throws InterruptedException {
    while (backlogs.isEmpty()) wait();
    var batch = new LinkedHashMap<HeldAttempt, ExtendTaskRequest>();
    int bytes = 0;
    int lines = 0;
    for (var entry : backlogs.entrySet()) {
      var item = entry.getKey().name();
      for (var line : entry.getValue().oldest) {
        bytes += LogBacklog.bytesOf(line);
        if (++lines > Limits.BATCH_ITEMS || lines > 1 && bytes > batchBytes) break;
        item.addLogs(line);
      }
      if (item.getLogsCount() == 0) break;
      batch.put(entry.getKey(), item.build());
    }
    // Attempts take turns.
    batch.keySet().forEach(attempt -> backlogs.put(attempt, backlogs.remove(attempt)));
    return batch;
  }

  private synchronized boolean dropsAfterFailure(HeldAttempt attempt) {
    var backlog = backlogs.get(attempt);
    if (!attempt.isReleased || ++backlog.lateFailures < MAX_LATE_FAILURES) return false;
    totalBytes -= backlogs.remove(attempt).bytes;
    return true;
  }

  private synchronized void remove(HeldAttempt attempt, int lines) {
    var backlog = backlogs.get(attempt);
    backlog.lateFailures = 0;
    int before = backlog.bytes;
    backlog.removeFirst(lines);
    totalBytes += backlog.bytes - before;
    if (backlog.oldest.isEmpty()) backlogs.remove(attempt);
  }
}
