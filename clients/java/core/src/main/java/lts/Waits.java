package lts;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import lts.proto.AwaitedRun;
import lts.proto.Instance;

/**
 * The waits of a client for the ends of runs. They have connections of their own, so that no lease and no submit queues behind
 * them. They share one stream, and a bounded number of polls for what the stream refuses, or while it is down.
 */
final class Waits {
  private static final int MAX_POLLS = 32;
  private static final int LONG_POLL_MS = 2_000;
  /** Duration of a poll while others wait for their turn. No poll gives up its turn sooner, which bounds their rate. */
  private static final int SHORT_POLL_MS = 100;
  /** Time that the last poll of a wait may spend in the queue. */
  private static final long LAST_POLL_MS = 200;

  final Gateways gateways;
  private final EndStream stream;
  private final Semaphore polls = new Semaphore(MAX_POLLS, true);

  Waits(Gateways gateways) {
    this.gateways = gateways;
    stream = new EndStream(gateways);
  }

  /**
   * Returns the run when it has ended, or as one poll has found it. Returns null if no poll was made.
   *
   * @param run the name for the stream, or null if only a poll can tell it
   * @param poll reads the run, after waiting for its end for so many milliseconds
   */
  Instance next(AwaitedRun run, long until, IntFunction<Instance> poll) throws InterruptedException {
    var ended = run == null ? null : stream.await(run, until);
    if (ended != null) return ended;
    var wasDown = run != null && stream.isDown();
    if (!polls.tryAcquire(Math.max(LAST_POLL_MS, until - Time.now()), TimeUnit.MILLISECONDS)) return null;
    try {
      if (run == null || Time.now() >= until) return poll.apply(1);
      if (wasDown && !stream.isDown()) return null;
      long startedAt = Time.now();
      var found = poll.apply(polls.hasQueuedThreads() ? SHORT_POLL_MS : LONG_POLL_MS);
      if (found.getEndedAt() == 0) Thread.sleep(Math.max(0, startedAt + SHORT_POLL_MS - Time.now()));
      return found;
    } finally {
      polls.release();
    }
  }

  void close() {
    gateways.close();
    stream.close();
  }
}
