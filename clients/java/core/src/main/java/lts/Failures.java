package lts;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Counts the failed parts that a runner has got for each batch, and those that it has read. Unread ones fail the run. */
final class Failures {
  private final Map<String, Integer> failed = new LinkedHashMap<>();
  private final Map<String, Integer> read = new HashMap<>();
  private final List<String> unreported = new ArrayList<>();

  /** Notes the end of a batch. Returns the action that marks its failures as read. */
  synchronized Runnable watch(String batch, int count) {
    if (count > 0) failed.merge(batch, count, Math::max);
    return () -> noteRead(batch, count);
  }

  synchronized boolean isEmpty() {
    return failed.isEmpty();
  }

  synchronized boolean isUnread(String batch) {
    return failed.getOrDefault(batch, 0) > read.getOrDefault(batch, 0);
  }

  /** The error for the first batch with unread failures. */
  synchronized Optional<String> error() {
    return failed.keySet().stream().filter(this::isUnread).findFirst()
        .map(batch -> failed.get(batch) + (failed.get(batch) == 1 ? " part" : " parts") + " of batch " + batch
            + " did not succeed; to accept that, read the number of failures or the results");
  }

  /** Returns the batches that were read since the last call. */
  synchronized List<String> takeRead() {
    var batches = List.copyOf(unreported);
    unreported.clear();
    return batches;
  }

  private synchronized void noteRead(String batch, int count) {
    if (count <= read.getOrDefault(batch, 0)) return;
    read.put(batch, count);
    if (!isUnread(batch)) unreported.add(batch);
  }
}
