package lts;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import lts.proto.TypeLimits;
import lts.proto.TypeRules;
import org.jspecify.annotations.Nullable;

/**
 * The name, payload, result and settings of a job, shared by submitters and runners. It is immutable. The worker with its runner declares
 * its limits, and its retries, timeout and at-most-once, which then also apply to jobs that only name the type.
 *
 * @param <P> its payload
 * @param <R> its result, which is {@code Void} without {@link #returns(Class)}
 */
public final class JobType<P, R extends @Nullable Object> {
  /** A runner with a result. A return after an interrupt is a success only with {@link JobContext#markDone}. */
  @FunctionalInterface
  public interface Handler<P, R extends @Nullable Object> {
    R run(P payload, JobContext job) throws Exception;
  }

  /** A runner without a result. It ends as a {@link Handler} does. */
  @FunctionalInterface
  public interface VoidHandler<P> {
    void run(P payload, JobContext job) throws Exception;
  }

  /** Cleans up after a run that has failed for good or was cancelled. It ends as a {@link VoidHandler} does. */
  @FunctionalInterface
  public interface EndHandler<P> {
    void run(P payload, EndedRun ended, JobContext job) throws Exception;
  }

  final NewJob<R> template;
  final Class<P> payloadClass;
  final List<String> removed;
  /** Null if the jobs have no key, or all the same one. */
  final @Nullable Function<? super P, ?> keyOfPayload;
  private final TypeLimits limits;

  private JobType(NewJob<R> template, Class<P> payloadClass, List<String> removed, @Nullable Function<? super P, ?> keyOfPayload,
      TypeLimits limits) {
    this.limits = limits;
    this.removed = removed;
    this.keyOfPayload = keyOfPayload;
    this.template = template;
    this.payloadClass = payloadClass;
  }

  /** A type in the {@link Client#withGroup group of the client}. */
  public static <P> JobType<P, @Nullable Void> of(String name, Class<P> payloadClass) {
    return of("", name, payloadClass);
  }

  /** {@code Void.class} means no payload. */
  public static <P> JobType<P, @Nullable Void> of(String group, String name, Class<P> payloadClass) {
    return new JobType<>(NewJob.of(group, name).returning(Void.class), payloadClass, List.of(), null, TypeLimits.getDefaultInstance());
  }

  public String name() {
    return nameOf(template.fields().getType());
  }

  /** Gives the type a result: its runner must return this class, and its runs are read as it. */
  public <T> JobType<P, T> returns(Class<T> resultClass) {
    return new JobType<>(template.returning(resultClass), payloadClass, removed, keyOfPayload, limits);
  }

  /** Gives the type a generic result, such as a list. */
  public <T extends @Nullable Object> JobType<P, T> returns(ResultType<T> resultType) {
    return new JobType<>(template.returning(resultType.type), payloadClass, removed, keyOfPayload, limits);
  }

  public JobType<P, R> retries(int count) {
    return with(job -> job.retries(count));
  }

  public JobType<P, R> executionTimeout(Duration limit) {
    return with(job -> job.executionTimeout(limit));
  }

  /** See {@link NewJob#retryDelay}. */
  public JobType<P, R> retryDelay(Duration delay) {
    return with(job -> job.retryDelay(delay));
  }

  /** See {@link NewJob#backoff}. */
  public JobType<P, R> backoff(Duration first, Duration longest) {
    return with(job -> job.backoff(first, longest));
  }

  /** See {@link NewJob#jitter}. */
  public JobType<P, R> jitter(double share) {
    return with(job -> job.jitter(share));
  }

  /** See {@link NewJob#priority}. */
  public JobType<P, R> priority(int priority) {
    return with(job -> job.priority(priority));
  }

  /** Maximum number of attempts of this type at a time, across all workers. An {@link LimitClient#setType edit} goes before it. */
  public JobType<P, R> maxRunning(int count) {
    if (count < 1) throw new IllegalArgumentException("maxRunning is " + count + "; give at least 1");
    return new JobType<>(template, payloadClass, removed, keyOfPayload, limits.toBuilder().setMaxRunning(count).build());
  }

  /** Maximum number of attempts of this type that start per second, as for {@link #maxRunning}. */
  public JobType<P, R> startsPerSecond(double rate) {
    if (!(rate >= 0.000_001 && rate <= 1_000_000))
      throw new IllegalArgumentException("startsPerSecond is " + rate + "; give 0.000001 to 1,000,000");
    return new JobType<>(template, payloadClass, removed, keyOfPayload, limits.toBuilder().setStartsPerSecond(rate).build());
  }

  /** Gives all jobs, parts and steps of the type one {@link NewJob#key key}. */
  public JobType<P, R> key(String key) {
    return new JobType<>(template.key(key), payloadClass, removed, null, limits);
  }

  /** Gives each job the {@link NewJob#key key} that this function finds in its payload, such as the id of a customer. */
  public JobType<P, R> key(Function<? super P, ?> keyOf) {
    return new JobType<>(template, payloadClass, removed, keyOf, limits);
  }

  /**
   * Lists the members that a runner may drop from a payload, by their names in JSON. A path such as "rows.note" has no indexes of
   * lists and no keys of maps. A job with any other unknown member waits for a worker that knows it.
   */
  public JobType<P, R> removed(String... paths) {
    return new JobType<>(template, payloadClass, Stream.concat(removed.stream(), Stream.of(paths)).toList(), keyOfPayload, limits);
  }

  /** Says that the class has only a part of the members of its payloads, so that a runner may drop any other. */
  public JobType<P, R> partialPayload() {
    return removed(Payloads.ANY_MEMBER);
  }

  /** Changes any setting for all jobs of the type. */
  public JobType<P, R> with(UnaryOperator<NewJob<R>> change) {
    return new JobType<>(change.apply(template), payloadClass, removed, keyOfPayload, limits);
  }

  /** Returns a job to submit. The client writes the payload, so do not change that before the submit. */
  public NewJob<R> job(P payload) {
    var job = template.typed(payload, payloadClass);
    if (keyOfPayload == null) return job;
    var key = keyOfPayload.apply(payload);
    if (key == null) throw new IllegalArgumentException("the key of a job of the type " + name() + " is null");
    return job.key(key.toString());
  }

  /** Returns a job of a type whose payload is {@code Void}. */
  public NewJob<R> job() {
    if (payloadClass != Void.class) throw new IllegalArgumentException("a job of the type " + name() + " needs a payload");
    return job(null);
  }

  /**
   * Returns a part for {@link JobContext#runParts}, with the group, key and retries of this type.
   *
   * @param name unique within the run, and the same in each attempt. Build it from your own ids
   */
  public JobPart<R> part(String name, P payload) {
    return new JobPart<>(name, job(payload));
  }

  /** Returns a step with the settings of this type. Its payload is its input, its item, or else that of the workflow. */
  public JobStep step(String name) {
    if (keyOfPayload != null)
      throw new IllegalArgumentException("the type " + name() + " computes its key from a payload, which step " + name + " does not have"
          + " yet; give the step a constant key, as in type.key(\"acme\").step(name). A step without input or forEach can also"
          + " use step(name, payload). For a key of each item, use runParts in place of forEach");
    return new JobStep(name, template);
  }

  /** Returns a step with the settings of this type, and this payload. */
  public JobStep step(String name, P payload) {
    return new JobStep(name, job(payload));
  }

  /** Returns what a worker declares for the type. */
  TypeRules rules() {
    var job = template.fields();
    var rules = TypeRules.newBuilder().setType(job.getType()).setOnWorkerLoss(job.getOnWorkerLoss());
    if (job.hasMaxRetryTimes()) rules.setMaxRetryTimes(job.getMaxRetryTimes());
    if (job.hasRetryPolicy()) rules.setRetryPolicy(job.getRetryPolicy());
    if (job.hasExecutionTimeout()) rules.setExecutionTimeout(job.getExecutionTimeout());
    if (job.hasMaxLost()) rules.setMaxLost(job.getMaxLost());
    if (limits.hasMaxRunning() || limits.hasStartsPerSecond()) rules.setLimits(limits);
    return rules.setHasKey(keyOfPayload != null || !job.getLimitKey().isEmpty()).build();
  }

  /** A job without a type has the type "default". */
  static String nameOf(String type) {
    return type.isEmpty() ? "default" : type;
  }
}
