package lts;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fetches and processes batches until a fetch is empty. Call {@link #run} in a runner; with shards, each shard fetches its own
 * items. It is immutable.
 */
public final class Dataflow<T> {
  /** Processes one batch, and marks its items so that no later fetch returns them. */
  @FunctionalInterface
  public interface Processor<T> {
    void process(List<T> items) throws Exception;
  }

  /** Time that a database replica gets to show the marks of the last batch. */
  private static final long REFETCH_MS = 500;

  private final Callable<? extends @Nullable List<T>> fetch;
  private final Processor<T> processor;
  /** Null if items have no key. */
  private final @Nullable Function<? super T, ?> key;

  private Dataflow(Callable<? extends @Nullable List<T>> fetch, Processor<T> processor, @Nullable Function<? super T, ?> key) {
    this.fetch = fetch;
    this.processor = processor;
    this.key = key;
  }

  /** {@code fetch} returns the next open items. An empty list or null means that none is left. */
  public static <T> Dataflow<T> of(Callable<? extends @Nullable List<T>> fetch, Processor<T> processor) {
    return new Dataflow<>(fetch, processor, null);
  }

  /**
   * Identifies items. One that the previous fetch has returned too is then not processed again, and the attempt fails if only such
   * items are left. Without a key, an item that is never marked is processed without end.
   */
  public Dataflow<T> key(Function<? super T, ?> keyOfItem) {
    return new Dataflow<>(fetch, processor, keyOfItem);
  }

  /** Returns the number of items that this attempt has processed. An error ends it, and so does a stop between two batches. */
  public long run(JobContext job) throws Exception {
    long processed = 0;
    Set<Object> previous = Set.of();
    for (var hasPaused = false; ; ) {
      job.throwIfStopped();
      List<T> fetched = fetch.call();
      if (fetched == null || fetched.isEmpty()) return processed;
      var seen = previous;
      var items = key == null ? fetched : new ArrayList<>(fetched);
      if (key != null) items.removeIf(item -> seen.contains(key.apply(item)));
      if (items.isEmpty() && hasPaused)
        throw new IllegalStateException("the fetch returns only items that were processed, such as " + key.apply(fetched.get(0))
            + "; mark each item, also one that cannot be processed, so that the fetch leaves it out");
      hasPaused = items.isEmpty();
      if (hasPaused) {
        Thread.sleep(REFETCH_MS);
        continue;
      }
      // The processor may change the items and their list.
      previous = keysOf(fetched);
      processed += items.size();
      processor.process(items);
      job.progress(0, processed + " processed");
    }
  }

  private Set<Object> keysOf(List<T> items) {
    var keys = new HashSet<Object>();
    if (key != null) items.forEach(item -> keys.add(key.apply(item)));
    return keys;
  }
}
