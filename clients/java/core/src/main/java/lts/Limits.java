package lts;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import lts.proto.Job;

/** Fits values to the limits of the contract. */
final class Limits {
  /** Size of a batch, well below the 1 MB that proxies usually accept. */
  static final int BATCH_BYTES = 256 * 1024;
  static final int BATCH_ITEMS = 1_000;
  /** Size of the result of a run or a durable step. */
  static final int RESULT_BYTES = 1 << 20;
  private static final Pattern CUT_MARK =
      Pattern.compile("(\\((error )?of (?:\\d+ bytes|unknown size)\\))?\u2026 \\[truncated]\\z");

  /** A little more than the tracker keeps of an error or a log line, so that it marks the text as truncated. */
  static final int TEXT_LENGTH = 66_000;

  private Limits() {}

  static String cut(String text, int length) {
    return text == null ? "" : ValidText.mended(text.substring(0, Math.min(text.length(), length)));
  }

  /** Returns as many of the first jobs as fit into a batch, and at least one. */
  static List<Job> firstBatch(List<Job> jobs) {
    int bytes = 0;
    for (int at = 0; at < jobs.size(); at++) {
      bytes += jobs.get(at).getSerializedSize();
      if (at == BATCH_ITEMS || at > 0 && bytes > BATCH_BYTES) return jobs.subList(0, at);
    }
    return jobs;
  }

  /** Whether the scheduler has truncated a text that is no error. */
  static boolean isTruncatedResult(String text) {
    var mark = CUT_MARK.matcher(text);
    if (!mark.find(Math.max(0, text.length() - 64)) || mark.group(2) != null) return false;
    // A short text without a size in its mark was shortened by its author.
    return mark.group(1) != null || text.getBytes(StandardCharsets.UTF_8).length >= 64 * 1024 - 3;
  }

  /** Returns at least 1, because 0 means "unset" in the contract. */
  static long millis(String name, Duration duration) {
    if (duration.isNegative() || duration.compareTo(Duration.ofDays(366)) > 0)
      throw new IllegalArgumentException(name + " is " + duration + "; give 0 to 366 days");
    return Math.max(1, duration.toMillis());
  }
}
