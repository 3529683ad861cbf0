package lts;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import lts.proto.CronDialect;
import lts.proto.Job;

/** A job to submit. It is immutable: each method returns a changed copy. */
public final class NewJob {
  /** A payload that the client's mapper has yet to write. */
  private record Value(Object content, boolean isTyped) {}

  private final Job job;
  /** Time from each submission to the start, or null. */
  private final Duration delay;
  private final Value value;

  private NewJob(Job job, Duration delay, Value value) {
    this.job = job;
    this.delay = delay;
    this.value = value;
  }

  public static NewJob of(String group, String type) {
    return new NewJob(Job.newBuilder().setNodeGroup(group).setType(type).build(), null, null);
  }

  /** Returns a UUIDv7 for {@link #instanceId}. */
  public static String newId() {
    var random = UUID.randomUUID();
    long high = System.currentTimeMillis() << 16 | 0x7000 | random.getMostSignificantBits() & 0xfff;
    return new UUID(high, random.getLeastSignificantBits()).toString();
  }

  /** Your name for the job. While a job of that name waits, another is a duplicate. Default: the instance id. */
  public NewJob taskId(String taskId) {
    return with(fields -> fields.setTaskId(taskId));
  }

  /** Idempotency key: all submissions with this id make one run. Default: a new id for each submission. */
  public NewJob instanceId(String instanceId) {
    return with(fields -> fields.setInstanceId(instanceId));
  }

  /** Idempotency key, any text of up to 256 bytes: all submissions with it to one group make one run. */
  public NewJob requestId(String requestId) {
    return with(fields -> fields.setRequestId(requestId));
  }

  public NewJob payload(String text) {
    return with(fields -> fields.setPayload(ByteString.copyFromUtf8(ValidText.mended(text))));
  }

  public NewJob payload(byte[] bytes) {
    return with(fields -> fields.setPayload(ByteString.copyFrom(bytes)));
  }

  /** Payload as JSON. A client {@link Client#withCodec with a codec} writes it at the submit. */
  public NewJob json(Object content) {
    var fields = job.toBuilder().setContentType("application/json");
    try {
      fields.setPayload(ByteString.copyFromUtf8(ValidText.mended(new Json(null, false).write(content, "payload"))));
    } catch (RuntimeException error) {
      // A codec may know the value. Without one, the submit throws.
      fields.clearPayload();
    }
    return new NewJob(fields.build(), delay, new Value(content, false));
  }

  /** Keeps the end of the job for a {@link Client#onResult receiver} of this group. */
  public NewJob feedbackTo(String submitGroup) {
    return with(fields -> fields.setNeedFeedback(true).setSubmitNodeGroup(submitGroup));
  }

  /** W3C trace context. Default within a runner: that of its job. */
  public NewJob trace(String traceparent, String tracestate) {
    return with(fields -> fields.setTraceParent(traceparent).setTraceState(tracestate == null ? "" : tracestate));
  }

  public NewJob param(String name, String value) {
    return with(fields -> fields.putExtParams(name, value));
  }

  public NewJob at(Instant start) {
    return new NewJob(job.toBuilder().setTriggerTime(start.toEpochMilli()).build(), null, value);
  }

  public NewJob delay(Duration fromSubmission) {
    return new NewJob(job, fromSubmission, value);
  }

  public NewJob retries(int count) {
    return with(fields -> fields.setMaxRetryTimes(count));
  }

  /** Time limit of each attempt. Zero means none. */
  public NewJob executionTimeout(Duration limit) {
    return with(fields -> fields.setExecutionTimeout(limit.isZero() ? 0 : Limits.millis("executionTimeout", limit)));
  }

  public NewJob shards(int count) {
    return with(fields -> fields.getShardingBuilder().setCount(count));
  }

  /** Runs one shard for each worker. Every index runs: the shard of a worker that has left moves to another worker. */
  public NewJob broadcastEveryIndex() {
    return with(fields -> fields.getShardingBuilder().setBroadcast(true).setEveryIndex(true));
  }

  /** Times for {@link Client#schedule}. */
  public NewJob cron(String expression, ZoneId zone) {
    if (expression.isBlank()) throw new IllegalArgumentException("the cron expression is empty");
    return with(fields -> fields.setCronExpression(expression).setTimeZone(ianaName(zone)));
  }

  /** Times in a given dialect. NODE has the weekday numbers of Spring: 1 is Monday. */
  public NewJob cron(String expression, ZoneId zone, CronDialect dialect) {
    return cron(expression, zone).with(fields -> fields.setCronDialect(dialect));
  }

  /** Interval for {@link Client#schedule}. */
  public NewJob every(Duration interval) {
    return with(fields -> fields.setRepeatInterval(Limits.millis("interval", interval)).setRepeatCount(-1));
  }

  /** Sets any field of the contract. Its times and durations are milliseconds. */
  public NewJob with(Consumer<Job.Builder> change) {
    var fields = job.toBuilder();
    change.accept(fields);
    return new NewJob(fields.build(), delay, fields.getPayload() == job.getPayload() ? value : null);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof NewJob that && job.equals(that.job) && Objects.equals(delay, that.delay) && Objects.equals(value, that.value);
  }

  @Override
  public int hashCode() {
    return Objects.hash(job, delay, value);
  }

  /** Names the job without its payload, which may be confidential. */
  @Override
  public String toString() {
    var task = job.getTaskId().isEmpty() ? "" : ", taskId=" + job.getTaskId();
    var request = job.getRequestId().isEmpty() ? "" : ", requestId=" + job.getRequestId();
    return "NewJob[group=" + job.getNodeGroup() + ", type=" + job.getType() + task + request + "]";
  }

  Job fields() {
    return job;
  }

  NewJob typed(Object content) {
    return new NewJob(job.toBuilder().clearPayload().setContentType("application/json").build(), delay, new Value(content, true));
  }

  boolean isTyped() {
    return value != null && value.isTyped;
  }

  /** Returns the job with its final payload. {@code codec} may be null. */
  NewJob written(Codec codec) {
    if (value == null || codec == null && !job.getPayload().isEmpty()) return this;
    var written = payload(new Json(codec, value.isTyped).write(value.content, "payload"));
    if (!value.isTyped || job.getTaskId().isEmpty() || isSchedule()) return written;
    // A job of another type with this task id must not be mistaken for a duplicate.
    return written.with(fields -> fields.setSameTypeOnly(!job.getReplaceOnExist()).setWarnOtherType(job.getReplaceOnExist()));
  }

  /** The names Etc/GMT have the opposite sign, and exist only for whole hours. */
  private static String ianaName(ZoneId zone) {
    if (zone.equals(ZoneOffset.UTC)) return "UTC";
    if (!zone.getId().matches("[A-Z]*[+-]\\d\\d:00")) return zone.getId();
    int hours = zone.getRules().getOffset(Instant.EPOCH).getTotalSeconds() / 3_600;
    return "Etc/GMT" + (hours > 0 ? "-" : "+") + Math.abs(hours);
  }

  boolean isSchedule() {
    return !job.getCronExpression().isEmpty() || job.getRepeatInterval() > 0;
  }

  /** Returns the job of one submission. */
  Job build() {
    if (isSchedule() && job.getTaskId().isEmpty())
      throw new IllegalArgumentException("a schedule needs a taskId, or each start of the application would add one more");
    var fields = job.toBuilder();
    if (job.getInstanceId().isEmpty()) fields.setInstanceId(newId());
    if (job.getTaskId().isEmpty()) fields.setTaskId(fields.getInstanceId());
    // The delay counts from the time in the id, so that a job that is sent again has the same content.
    if (delay != null)
      fields.setTriggerTime((UUID.fromString(fields.getInstanceId()).getMostSignificantBits() >>> 16) + delay.toMillis());
    return fields.build();
  }
}
