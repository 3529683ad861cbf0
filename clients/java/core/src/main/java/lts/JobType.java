package lts;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import lts.proto.TypeLimits;
import lts.proto.TypeRules;

/**
 * The name, payload class and settings of a job, shared by submitters and runners. It is immutable. The worker with its runner declares
 * its limits, and its retries, timeout and at-most-once, which then also apply to jobs that only name the type.
 */
public final class JobType<T> {
  /** A runner with a result. A return is a success unless it has noticed an interrupt. A returned future is awaited. */
  @FunctionalInterface
  public interface Handler<T> {
    Object run(T payload, JobContext job) throws Exception;
  }

  /** A runner without a result. A return is a success unless it has noticed an interrupt. */
  @FunctionalInterface
  public interface VoidHandler<T> {
    void run(T payload, JobContext job) throws Exception;
  }

  /** Cleans up after a run that has failed for good or was cancelled. It ends as a {@link VoidHandler} does. */
  @FunctionalInterface
  public interface EndHandler<T> {
    void run(T payload, EndedRun ended, JobContext job) throws Exception;
  }

  final NewJob template;
  final Class<T> payloadClass;
  final List<String> removed;
  /** Null if the jobs have no key, or all the same one. */
  private final Function<? super T, ?> keyOfPayload;
  private final TypeLimits limits;

  private JobType(NewJob template, Class<T> payloadClass, List<String> removed, Function<? super T, ?> keyOfPayload, TypeLimits limits) {
    this.limits = limits;
    this.removed = removed;
    this.keyOfPayload = keyOfPayload;
    this.template = template;
    this.payloadClass = payloadClass;
  }

  /** A type in the {@link Client#withGroup group of the client}. */
  public static <T> JobType<T> of(String name, Class<T> payloadClass) {
    return of("", name, payloadClass);
  }

  /** {@code Void.class} means no payload. */
  public static <T> JobType<T> of(String group, String name, Class<T> payloadClass) {
    return new JobType<>(NewJob.of(group, name), payloadClass, List.of(), null, TypeLimits.getDefaultInstance());
  }

  public String name() {
    return nameOf(template.fields().getType());
  }

  public JobType<T> retries(int count) {
    return with(job -> job.retries(count));
  }

  public JobType<T> executionTimeout(Duration limit) {
    return with(job -> job.executionTimeout(limit));
  }

  /** See {@link NewJob#retryDelay}. */
  public JobType<T> retryDelay(Duration delay) {
    return with(job -> job.retryDelay(delay));
  }

  /** See {@link NewJob#backoff}. */
  public JobType<T> backoff(Duration first, Duration longest) {
    return with(job -> job.backoff(first, longest));
  }

  /** See {@link NewJob#priority}. */
  public JobType<T> priority(int priority) {
    return with(job -> job.priority(priority));
  }

  /** Maximum number of attempts of this type at a time, across all workers. An {@link LimitClient#setType edit} goes before it. */
  public JobType<T> maxRunning(int count) {
    if (count < 1) throw new IllegalArgumentException("maxRunning is " + count + "; give at least 1");
    return new JobType<>(template, payloadClass, removed, keyOfPayload, limits.toBuilder().setMaxRunning(count).build());
  }

  /** Maximum number of attempts of this type that start per second, as for {@link #maxRunning}. */
  public JobType<T> startsPerSecond(double rate) {
    if (!(rate >= 0.000_001 && rate <= 1_000_000))
      throw new IllegalArgumentException("startsPerSecond is " + rate + "; give 0.000001 to 1,000,000");
    return new JobType<>(template, payloadClass, removed, keyOfPayload, limits.toBuilder().setStartsPerSecond(rate).build());
  }

  /** Gives all jobs, parts and steps of the type one {@link NewJob#key key}. */
  public JobType<T> key(String key) {
    return new JobType<>(template.key(key), payloadClass, removed, null, limits);
  }

  /** Gives each job the {@link NewJob#key key} that this function finds in its payload, such as the id of a customer. */
  public JobType<T> key(Function<? super T, ?> keyOf) {
    return new JobType<>(template, payloadClass, removed, keyOf, limits);
  }

  /**
   * Lists the members that a runner may drop from a payload, by their names in JSON. A path such as "rows.note" has no indexes of
   * lists and no keys of maps. A job with any other unknown member waits for a worker that knows it.
   */
  public JobType<T> removed(String... paths) {
    return new JobType<>(template, payloadClass, Stream.concat(removed.stream(), Stream.of(paths)).toList(), keyOfPayload, limits);
  }

  /** Says that the class has only a part of the members of its payloads, so that a runner may drop any other. */
  public JobType<T> partialPayload() {
    return removed(Payloads.ANY_MEMBER);
  }

  /** Changes any setting for all jobs of the type. */
  public JobType<T> with(UnaryOperator<NewJob> change) {
    return new JobType<>(change.apply(template), payloadClass, removed, keyOfPayload, limits);
  }

  /** Returns a job to submit. The client writes the payload, so do not change that before the submit. */
  public NewJob job(T payload) {
    var job = template.typed(payload, payloadClass);
    if (keyOfPayload == null) return job;
    var key = keyOfPayload.apply(payload);
    if (key == null) throw new IllegalArgumentException("the key of a job of the type " + name() + " is null");
    return job.key(key.toString());
  }

  /** Returns a job of a type whose payload is {@code Void}. */
  public NewJob job() {
    if (payloadClass != Void.class) throw new IllegalArgumentException("a job of the type " + name() + " needs a payload");
    return job(null);
  }

  /**
   * Returns a part for {@link JobContext#runParts}, with the group, key and retries of this type.
   *
   * @param name unique within the run, and the same in each attempt. Build it from your own ids
   */
  public JobPart part(String name, T payload) {
    return new JobPart(name, job(payload));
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
  public JobStep step(String name, T payload) {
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
