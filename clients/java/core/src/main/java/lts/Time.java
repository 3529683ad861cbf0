package lts;

import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/** Monotonic time and pauses, in milliseconds. */
final class Time {
  private static final long ORIGIN = System.nanoTime();

  private Time() {}

  static long now() {
    return (System.nanoTime() - ORIGIN) / 1_000_000;
  }

  /** Returns a time of the contract, in which 0 means none. */
  static Optional<Instant> instantOf(long epochMs) {
    return epochMs == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(epochMs));
  }

  /** Returns the pause after so many failures in a row, at most a second. */
  static long backoff(int failures) {
    long longest = Math.min(1_000, 25L << Math.min(failures, 6));
    return ThreadLocalRandom.current().nextLong(longest / 2, longest);
  }
}
