package lts;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.UUID;
import java.util.function.Consumer;
import lts.proto.Job;

/** A job to submit. It is immutable: each method returns a changed copy. */
public final class NewJob {
  private final Job job;
  /** Time from each submission to the start, or null. */
  private final Duration delay;

  private NewJob(Job job, Duration delay) {
    this.job = job;
    this.delay = delay;
  }

  public static NewJob of(String group, String type) {
    return new NewJob(Job.newBuilder().setNodeGroup(group).setType(type).build(), null);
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
    return with(fields -> fields.setPayload(ByteString.copyFromUtf8(text)));
  }

  public NewJob payload(byte[] bytes) {
    return with(fields -> fields.setPayload(ByteString.copyFrom(bytes)));
  }

  /** Payload as JSON, of records, maps, collections, arrays, texts, numbers, enums, UUIDs and values of java.time. */
  public NewJob json(Object value) {
    return payload(Json.write(value, "payload")).with(fields -> fields.setContentType("application/json"));
  }

  public NewJob param(String name, String value) {
    return with(fields -> fields.putExtParams(name, value));
  }

  public NewJob at(Instant start) {
    return new NewJob(job.toBuilder().setTriggerTime(start.toEpochMilli()).build(), null);
  }

  public NewJob delay(Duration fromSubmission) {
    return new NewJob(job, fromSubmission);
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

  /** Times for {@link Client#schedule}. */
  public NewJob cron(String expression, ZoneId zone) {
    if (expression.isBlank()) throw new IllegalArgumentException("the cron expression is empty");
    return with(fields -> fields.setCronExpression(expression).setTimeZone(zone.equals(ZoneOffset.UTC) ? "UTC" : zone.getId()));
  }

  /** Interval for {@link Client#schedule}. */
  public NewJob every(Duration interval) {
    return with(fields -> fields.setRepeatInterval(Limits.millis("interval", interval)).setRepeatCount(-1));
  }

  /** Sets any field of the contract. Its times and durations are milliseconds. */
  public NewJob with(Consumer<Job.Builder> change) {
    var fields = job.toBuilder();
    change.accept(fields);
    return new NewJob(fields.build(), delay);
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
