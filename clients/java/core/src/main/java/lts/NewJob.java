package lts;

import com.google.protobuf.ByteString;
import java.lang.System.Logger.Level;
import java.lang.reflect.Type;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import lts.proto.BlockingStrategy;
import lts.proto.Job;
import lts.proto.MisfireAction;
import lts.proto.OnWorkerLoss;
import lts.proto.PeriodUnit;
import lts.proto.RepeatMode;
import lts.proto.RetryLaw;
import lts.proto.RetryPolicy;
import org.jspecify.annotations.Nullable;

/**
 * A job to submit. It is immutable: each method returns a changed copy.
 *
 * @param <R> its result, which is the stored text for a job without a {@link JobType}
 */
public final class NewJob<R extends @Nullable Object> {
  /** A payload that the client's mapper has yet to write. {@code type} is null without a {@link JobType}. */
  private record Value(@Nullable Object content, @Nullable Class<?> type) {}

  final Type resultType;
  private final Job job;
  /** Time from each submission to the start, or null. */
  private final @Nullable Duration delay;
  private final @Nullable Value value;
  /** The steps of a workflow, whose payloads are yet to be written. */
  private final List<JobStep> steps;
  /** Whether the retries are those of the {@link JobType}, and no option of this job has given any. */
  private final boolean hasTypeRetries;

  private NewJob(Job job, @Nullable Duration delay, @Nullable Value value, List<JobStep> steps, boolean hasTypeRetries, Type resultType) {
    this.resultType = resultType;
    this.hasTypeRetries = hasTypeRetries;
    this.steps = steps;
    this.job = job;
    this.delay = delay;
    this.value = value;
  }

  public static NewJob<String> of(String group, String type) {
    return of(Job.newBuilder().setNodeGroup(group).setType(type).build());
  }

  static NewJob<String> of(Job fields) {
    return new NewJob<>(fields, null, null, List.of(), false, String.class);
  }

  /** Returns a workflow in the {@link Client#withGroup group of the client}. Its result is that of its last step. */
  public static NewJob<String> workflow(JobStep... steps) {
    return workflow("", steps);
  }

  public static NewJob<String> workflow(String group, JobStep... steps) {
    if (steps.length == 0) throw new IllegalArgumentException("a workflow needs a step");
    return new NewJob<>(of(group, "lts.workflow").job, null, null, List.of(steps), false, String.class);
  }

  /** Returns a UUIDv7 for {@link #instanceId}. */
  public static String newId() {
    return newId(Clock.systemUTC());
  }

  static String newId(Clock clock) {
    var random = UUID.randomUUID();
    long high = clock.millis() << 16 | 0x7000 | random.getMostSignificantBits() & 0xfff;
    return new UUID(high, random.getLeastSignificantBits()).toString();
  }

  /** Your name for the job. While a job of that name waits, another is a duplicate. Default: the instance id. */
  public NewJob<R> taskId(String taskId) {
    return with(fields -> fields.setTaskId(taskId));
  }

  /** Idempotency key: all submissions with this id make one run. Default: a new id for each submission. */
  public NewJob<R> instanceId(String instanceId) {
    return with(fields -> fields.setInstanceId(instanceId));
  }

  /** Idempotency key, any text of up to 256 bytes: all submissions with it to one group make one run. */
  public NewJob<R> requestId(String requestId) {
    return with(fields -> fields.setRequestId(requestId));
  }

  public NewJob<R> payload(String text) {
    return with(fields -> fields.setPayload(ByteString.copyFromUtf8(ValidText.mended(text))));
  }

  public NewJob<R> payload(byte[] bytes) {
    return with(fields -> fields.setPayload(ByteString.copyFrom(bytes)));
  }

  /** Payload as JSON. A client {@link Client#withCodec with a codec} writes it at the submit. */
  public NewJob<R> json(@Nullable Object content) {
    var fields = job.toBuilder().setContentType("application/json");
    try {
      fields.setPayload(ByteString.copyFromUtf8(ValidText.mended(new Json(null, false).write(content, "payload"))));
    } catch (RuntimeException error) {
      // A codec may know the value. Without one, the submit throws.
      fields.clearPayload();
    }
    return copy(fields.build(), delay, new Value(content, null), steps, hasTypeRetries);
  }

  /** Keeps the end of the job for a {@link Client#listen receiver} of this group. */
  public NewJob<R> feedbackTo(String submitGroup) {
    return with(fields -> fields.setNeedFeedback(true).setSubmitNodeGroup(submitGroup));
  }

  /** W3C trace context. Default within a runner: that of its job. */
  public NewJob<R> trace(String traceparent, @Nullable String tracestate) {
    return with(fields -> fields.setTraceParent(traceparent).setTraceState(tracestate == null ? "" : tracestate));
  }

  /** W3C baggage, as the text of its header. Default within a runner: that of its job. */
  public NewJob<R> baggage(String header) {
    return with(fields -> fields.setBaggage(header));
  }

  public NewJob<R> param(String name, String value) {
    return with(fields -> fields.putExtParams(name, value));
  }

  public NewJob<R> at(Instant start) {
    return copy(job.toBuilder().setTriggerTime(start.toEpochMilli()).build(), null, value, steps, hasTypeRetries);
  }

  public NewJob<R> delay(Duration fromSubmission) {
    return copy(job, fromSubmission, value, steps, hasTypeRetries);
  }

  public NewJob<R> retries(int count) {
    return copy(job.toBuilder().setMaxRetryTimes(count).build(), delay, value, steps, false);
  }

  /** The same delay before each retry. Default: 30 s. */
  public NewJob<R> retryDelay(Duration length) {
    return with(fields -> clearedDelays(fields).setDelay(Limits.millis("retryDelay", length)));
  }

  /** A delay before each retry that doubles from {@code first} up to {@code longest}. */
  public NewJob<R> backoff(Duration first, Duration longest) {
    if (longest.compareTo(first) < 0) throw new IllegalArgumentException("the longest delay " + longest + " is below the first, " + first);
    return with(fields -> clearedDelays(fields)
        .setLaw(RetryLaw.RETRY_LAW_EXPONENTIAL)
        .setDelay(Limits.millis("first", first))
        .setMaxDelay(Limits.millis("longest", longest)));
  }

  /** Shortens each delay before a retry by a random share of up to this one, from 0 to 1. Jobs that fail together then spread out. */
  public NewJob<R> jitter(double share) {
    if (!(share >= 0 && share <= 1)) throw new IllegalArgumentException("jitter is " + share + "; give 0 to 1");
    return with(fields -> fields.getRetryPolicyBuilder().setJitter(share));
  }

  /** Ends the run as LOST if its worker is lost, where it would otherwise run again. The job loses the retries of its type. */
  public NewJob<R> atMostOnce() {
    return with(fields -> fields.setOnWorkerLoss(OnWorkerLoss.ON_WORKER_LOSS_FAIL));
  }

  /** Number of lost attempts after which the run ends as LOST. Default: 3. */
  public NewJob<R> maxLost(int count) {
    return with(fields -> fields.setMaxLost(count));
  }

  /** Fails the run without running it, unless it begins within this time after it is due. */
  public NewJob<R> startWithin(Duration limit) {
    return with(fields -> fields.setStartWithin(Limits.millis("startWithin", limit)));
  }

  /** Lets only workers with all these {@link Worker#tags tags} run the job. */
  public NewJob<R> tags(String... tags) {
    return with(fields -> fields.getPlacementBuilder().clearTags().addAllTags(List.of(tags)));
  }

  /** Smaller numbers run first. Default: 100. */
  public NewJob<R> priority(int priority) {
    return with(fields -> fields.setPriority(priority));
  }

  /** What the job shares with others of its group, such as a customer. Keys take turns, and each has {@link JobLimit limits}. */
  public NewJob<R> key(String key) {
    return with(fields -> fields.setLimitKey(key));
  }

  /** Replaces the waiting job of the same {@link #taskId}, with its payload and time. By default, the new job is ignored. */
  public NewJob<R> replaceWaiting() {
    return with(fields -> fields.setReplaceOnExist(true));
  }

  /** Ignores the job also while a run of its {@link #taskId} is running. By default, it then waits behind that run. */
  public NewJob<R> ignoreOnExist() {
    return with(fields -> fields.setIgnoreOnExist(true));
  }

  /** Runs this long after the last submit of its {@link #taskId}, with the last payload. */
  public NewJob<R> debounce(Duration quiet) {
    return replaceWaiting().delay(quiet);
  }

  /** As {@link #debounce(Duration)}, but the job is due at most {@code longest} after the first submit. */
  public NewJob<R> debounce(Duration quiet, Duration longest) {
    return debounce(quiet).with(fields -> fields.setMaxDebounce(Limits.millis("longest", longest)));
  }

  /** The name that the console shows, in any language. */
  public NewJob<R> title(String title) {
    return with(fields -> fields.setTitle(title));
  }

  /** A text for the console, such as the job's purpose and owner. */
  public NewJob<R> description(String text) {
    return with(fields -> fields.setDescription(text));
  }

  /** Time limit of each attempt. Zero means none. */
  public NewJob<R> executionTimeout(Duration limit) {
    return with(fields -> fields.setExecutionTimeout(limit.isZero() ? 0 : Limits.millis("executionTimeout", limit)));
  }

  public NewJob<R> shards(int count) {
    return with(fields -> fields.getShardingBuilder().setCount(count));
  }

  /** Runs one shard for each parameter, unless {@link #shards} gives their number. */
  public NewJob<R> shardParameters(String... parameters) {
    return with(fields -> fields.getShardingBuilder().clearParameters().addAllParameters(List.of(parameters)));
  }

  /** Runs one shard for each worker. Every index runs: the shard of a worker that has left moves to another worker. */
  public NewJob<R> broadcastEveryIndex() {
    return with(fields -> fields.getShardingBuilder().setBroadcast(true).setEveryIndex(true));
  }

  /** Runs one shard on each worker, for work that belongs to its machine. The shard of a worker that has left is skipped. */
  public NewJob<R> broadcast() {
    return with(fields -> fields.getShardingBuilder().setBroadcast(true).setEveryIndex(false));
  }

  /** Times for {@link ScheduleClient#put}. */
  public NewJob<R> cron(String expression, ZoneId zone) {
    if (expression.isBlank()) throw new IllegalArgumentException("the cron expression is empty");
    return with(fields -> fields.setCronExpression(expression).setTimeZone(ianaName(zone)));
  }

  /** Times in a given dialect. NODE has the weekday numbers of Spring: 1 is Monday. */
  public NewJob<R> cron(String expression, ZoneId zone, CronDialect dialect) {
    return cron(expression, zone).with(fields -> fields.setCronDialect(lts.proto.CronDialect.valueOf("CRON_DIALECT_" + dialect)));
  }

  /** Interval for {@link ScheduleClient#put}. */
  public NewJob<R> every(Duration interval) {
    return with(fields -> fields.setRepeatInterval(Limits.millis("interval", interval)).setRepeatCount(-1));
  }

  /** Time from the end of one run of a schedule to the start of the next. */
  public NewJob<R> fixedDelay(Duration pause) {
    return every(pause).with(fields -> fields.setRepeatMode(RepeatMode.REPEAT_MODE_FIXED_DELAY));
  }

  /** The time zone of a {@link #period} or a {@link #calendar}, for a job without {@link #cron}. */
  public NewJob<R> zone(ZoneId zone) {
    return with(fields -> fields.setTimeZone(ianaName(zone)));
  }

  /** Gives each run the hour, day, week or month before its scheduled time as its {@link JobContext#period}. */
  public NewJob<R> period(ChronoUnit unit) {
    var own = switch (unit) {
      case HOURS -> PeriodUnit.PERIOD_UNIT_HOUR;
      case DAYS -> PeriodUnit.PERIOD_UNIT_DAY;
      case WEEKS -> PeriodUnit.PERIOD_UNIT_WEEK;
      case MONTHS -> PeriodUnit.PERIOD_UNIT_MONTH;
      default -> throw new IllegalArgumentException("the period is " + unit.name() + "; give HOURS, DAYS, WEEKS or MONTHS");
    };
    return with(fields -> fields.getDataPeriodBuilder().setUnit(own));
  }

  /** Lets a schedule leave out the times that are closed in this calendar of the scheduler. */
  public NewJob<R> calendar(String name) {
    return with(fields -> fields.getCalendarBuilder().setName(name));
  }

  /** The same with a rule for the times on closed days, which a schedule with a {@link #period} needs. */
  public NewJob<R> calendar(String name, CalendarShift shift) {
    var own = lts.proto.CalendarShift.valueOf("CALENDAR_SHIFT_" + shift);
    return calendar(name).with(fields -> fields.getCalendarBuilder().setShift(own));
  }

  /** The first time at which a schedule may fire. */
  public NewJob<R> startTime(Instant first) {
    return with(fields -> fields.setStartTime(first.toEpochMilli()));
  }

  /** The last time at which a schedule may fire. */
  public NewJob<R> endTime(Instant last) {
    return with(fields -> fields.setEndTime(last.toEpochMilli()));
  }

  /** What a schedule does with the times that have passed while no scheduler could fire. */
  public NewJob<R> misfire(Misfire action) {
    return with(fields -> fields.getMisfirePolicyBuilder().setAction(MisfireAction.valueOf("MISFIRE_ACTION_" + action)));
  }

  /** What a schedule does at a time when its previous run has not ended. */
  public NewJob<R> overlap(Overlap policy) {
    return with(fields -> {
      fields.clearBlockingPolicy().clearRelyOnPrevCycle();
      if (policy == Overlap.CONCURRENT) fields.setRelyOnPrevCycle(false);
      if (policy != Overlap.DISCARD_LATER)
        fields.getBlockingPolicyBuilder().setStrategy(BlockingStrategy.valueOf("BLOCKING_STRATEGY_" + policy));
    });
  }

  /**
   * Sets any field of the contract. Its times and durations are milliseconds. A job that is made at-most-once here loses the retries of
   * its type.
   */
  public NewJob<R> with(Consumer<Job.Builder> change) {
    var fields = job.toBuilder();
    change.accept(fields);
    var keepsTypeRetries = hasTypeRetries && fields.getMaxRetryTimes() == job.getMaxRetryTimes();
    if (keepsTypeRetries && fields.getOnWorkerLoss() == OnWorkerLoss.ON_WORKER_LOSS_FAIL) {
      // The change may have set the very values that the type has.
      var own = job.toBuilder().clearMaxRetryTimes().clearOnWorkerLoss();
      change.accept(own);
      if (own.hasMaxRetryTimes()) keepsTypeRetries = false;
      else if (own.getOnWorkerLoss() == OnWorkerLoss.ON_WORKER_LOSS_FAIL) fields.clearMaxRetryTimes();
    }
    var isSamePayload = fields.getPayload() == job.getPayload();
    return copy(fields.build(), delay, isSamePayload ? value : null, steps, keepsTypeRetries && fields.hasMaxRetryTimes());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof NewJob<?> that && job.equals(that.job) && Objects.equals(delay, that.delay) && Objects.equals(value, that.value)
        && steps.equals(that.steps);
  }

  @Override
  public int hashCode() {
    return Objects.hash(job, delay, value, steps);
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

  <T extends @Nullable Object> NewJob<T> returning(Type type) {
    return new NewJob<>(job, delay, value, steps, hasTypeRetries, type);
  }

  private NewJob<R> copy(Job fields, @Nullable Duration delay, @Nullable Value value, List<JobStep> steps, boolean hasTypeRetries) {
    return new NewJob<>(fields, delay, value, steps, hasTypeRetries, resultType);
  }

  /** Returns the retry policy with only its jitter. */
  private static RetryPolicy.Builder clearedDelays(Job.Builder fields) {
    return fields.getRetryPolicyBuilder().clearLaw().clearDelay().clearMaxDelay().clearDelays();
  }

  NewJob<R> typed(@Nullable Object content, Class<?> type) {
    var fields = job.toBuilder().clearPayload().setContentType("application/json");
    return copy(fields.build(), delay, new Value(content, type), steps, job.hasMaxRetryTimes());
  }

  /** Returns the job with its final payload. */
  NewJob<R> written(@Nullable Codec codec) {
    if (!steps.isEmpty()) {
      var fields = job.toBuilder();
      steps.forEach(step -> fields.getWorkflowBuilder().addSteps(step.written(codec)));
      return copy(fields.build(), delay, value, List.of(), hasTypeRetries).written(codec);
    }
    if (value == null || codec == null && !job.getPayload().isEmpty()) return this;
    if (value.type == null) return payload(new Json(codec, false).write(value.content, "payload"));
    var json = Payloads.write(new Json(codec, true), value.content, value.type);
    var written = payload(json.text()).with(fields -> fields.setWholePayload(json.isWhole()));
    if (job.getTaskId().isEmpty() || isSchedule()) return written;
    // A job of another type with this task id must not be replaced, or mistaken for a duplicate.
    return written.with(fields -> fields.setSameTypeOnly(true));
  }

  /** Returns the job of a step or part. Its run has the name, and gets the result. */
  Job inner(@Nullable Codec codec) {
    if (delay != null || isSchedule()) throw new IllegalArgumentException("a step or part of " + job.getType() + " has a delay or times");
    return written(codec).job.toBuilder()
        .clearTaskId().clearInstanceId().clearRequestId()
        .clearNeedFeedback().clearSubmitNodeGroup()
        .clearReplaceOnExist().clearIgnoreOnExist().clearSameTypeOnly()
        .build();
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
  Job build(Clock clock) {
    if (isSchedule() && job.getTaskId().isEmpty())
      throw new IllegalArgumentException("a schedule needs a taskId, or each start of the application would add one more");
    var fields = job.toBuilder();
    if (job.getInstanceId().isEmpty()) fields.setInstanceId(newId(clock));
    if (job.getTaskId().isEmpty() && job.getReplaceOnExist())
      Log.write(Level.WARNING, "a job of the type " + job.getType() + " replaces no other, because it has no taskId");
    if (job.getTaskId().isEmpty()) fields.setTaskId(fields.getInstanceId());
    // The delay counts from the time in the id, so that a job that is sent again has the same content.
    if (delay != null)
      fields.setTriggerTime((UUID.fromString(fields.getInstanceId()).getMostSignificantBits() >>> 16) + delay.toMillis());
    return fields.build();
  }
}
