package lts;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.regex.Pattern;
import lts.proto.Job;

/**
 * The scheduler's rules for names, sizes and durations, for a job that it sees only after its transaction. The relay checks all
 * other rules.
 */
final class JobChecks {
  private static final int MAX_PAYLOAD_BYTES = 1 << 20;
  private static final long MAX_DURATION_MS = Duration.ofDays(366).toMillis();
  private static final Pattern GROUP = Pattern.compile("[A-Za-z0-9._:-]{1,64}");
  private static final Pattern KEY = Pattern.compile("[^\\x00]{0,128}");
  private static final Pattern ID = Pattern.compile("[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}");
  private static final Pattern TASK_ID_FAULT = Pattern.compile("\\p{Cc}|\\A[\\p{Z}\\uFEFF]|[\\p{Z}\\uFEFF]\\z");

  private JobChecks() {}

  /** Throws INVALID_ARGUMENT. */
  static void check(Job job) {
    requireGroup("node_group", job.getNodeGroup());
    if (job.getNeedFeedback() || !job.getSubmitNodeGroup().isEmpty()) requireGroup("submit_node_group", job.getSubmitNodeGroup());
    require(isId(job.getInstanceId()), "instance_id", job.getInstanceId(), "a UUIDv7 in lower case, or use requestId");
    var taskId = job.getTaskId();
    var isTaskId = bytesOf(taskId) <= 1_000 && !TASK_ID_FAULT.matcher(taskId).find();
    require(isTaskId, "task_id", taskId, "1 to 1,000 bytes without control characters, and without white space at the ends");
    var type = job.getType();
    require(type.length() <= 128 && !type.contains("\0"), "type", type, "a text of at most 128 characters without NUL");
    require(KEY.matcher(job.getLimitKey()).matches(), "limit_key", job.getLimitKey(), "a text of 1 to 128 characters without NUL");
    require(bytesOf(job.getRequestId()) <= 256, "request_id", job.getRequestId(), "a text of at most 256 bytes of UTF-8");
    int retries = job.getMaxRetryTimes();
    require(retries >= 0 && retries <= 1_000, "max_retry_times", retries, "0 to 1000");
    requireDuration("execution_timeout", job.getExecutionTimeout());
    requireDuration("retry_policy.delay", job.getRetryPolicy().getDelay());
    require(job.getPayload().size() <= MAX_PAYLOAD_BYTES, "the size of the payload", job.getPayload().size(), "at most 1 MiB");
  }

  /** Whether a text is a UUIDv7 in lower case. */
  static boolean isId(String text) {
    return ID.matcher(text).matches();
  }

  /** Whether a text can name a part or a batch. */
  static boolean isName(String name) {
    var hasControl = name.chars().anyMatch(Character::isISOControl);
    return !name.isEmpty() && bytesOf(name) <= 1_000 && !hasControl && ValidText.mended(name).equals(name);
  }

  static String nameRefusal(String subject, String name) {
    return "the name of " + subject + " is \"" + Limits.cut(name, 100) + "\"; give 1 to 1,000 bytes of text without control characters";
  }

  private static void requireGroup(String field, String group) {
    require(GROUP.matcher(group).matches(), field, group, "1 to 64 of the characters A-Z a-z 0-9 . _ : -");
  }

  private static void requireDuration(String field, long millis) {
    require(millis >= 0 && millis <= MAX_DURATION_MS, field, millis, "0 to 366 days, in milliseconds");
  }

  private static void require(boolean isValid, String field, Object value, String rule) {
    if (isValid) return;
    throw new LtsException("INVALID_ARGUMENT", field + " is \"" + Limits.cut(value.toString(), 100) + "\"; give " + rule, false, null);
  }

  private static int bytesOf(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }
}
