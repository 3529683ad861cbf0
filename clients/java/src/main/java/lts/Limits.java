package lts;

import java.time.Duration;

/** Fits values to the limits of the contract. */
final class Limits {
  /** Size of a batch, well below the 1 MB that proxies usually accept. */
  static final int BATCH_BYTES = 256 * 1024;
  static final int BATCH_ITEMS = 1_000;
  static final String CUT_MARK = "\u2026 [truncated]";

  /** A little more than the tracker keeps, so that it marks the text as truncated. */
  static final int TEXT_LENGTH = 66_000;

  private Limits() {}

  static String cut(String text, int length) {
    return text == null ? "" : text.substring(0, Math.min(text.length(), length));
  }

  /** Returns at least 1, because 0 means "unset" in the contract. */
  static long millis(String name, Duration duration) {
    if (duration.isNegative() || duration.compareTo(Duration.ofDays(366)) > 0)
      throw new IllegalArgumentException(name + " is " + duration + "; give 0 to 366 days");
    return Math.max(1, duration.toMillis());
  }
}
