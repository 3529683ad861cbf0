package lts;

import java.time.Duration;
import java.util.function.UnaryOperator;

/** The name, payload class and settings of a job, shared by submitters and runners. It is immutable. */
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

  final NewJob template;
  final Class<T> payloadClass;

  private JobType(NewJob template, Class<T> payloadClass) {
    this.template = template;
    this.payloadClass = payloadClass;
  }

  /** A type in the {@link Client#withGroup group of the client}. */
  public static <T> JobType<T> of(String name, Class<T> payloadClass) {
    return of("", name, payloadClass);
  }

  /** {@code Void.class} means no payload. */
  public static <T> JobType<T> of(String group, String name, Class<T> payloadClass) {
    return new JobType<>(NewJob.of(group, name), payloadClass);
  }

  public JobType<T> retries(int count) {
    return with(job -> job.retries(count));
  }

  public JobType<T> executionTimeout(Duration limit) {
    return with(job -> job.executionTimeout(limit));
  }

  /** Changes any setting for all jobs of the type. */
  public JobType<T> with(UnaryOperator<NewJob> change) {
    return new JobType<>(change.apply(template), payloadClass);
  }

  /** Returns a job to submit. The client writes the payload, so do not change that before the submit. */
  public NewJob job(T payload) {
    return template.typed(payload);
  }
}
